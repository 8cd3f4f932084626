package docs_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestUnserved compares a table of apis.md with the APIs in Kafka's recorded response to ApiVersions that are not served.
func TestUnserved(t *testing.T) {
	page, err := os.ReadFile(manualDir + "apis.md")
	if err != nil {
		t.Fatal(err)
	}
	recording, err := os.ReadFile("../kafka/testdata/kafka-4.4.0/raw.txt")
	if err != nil {
		t.Fatal(err)
	}
	var got, want []string
	for key := range int16(kmsg.MaxKey + 1) {
		if _, served := wire.Lookup(key); !served && strings.Contains(string(recording), "ApiKeys["+kmsg.NameForKey(key)+"]") {
			api, _ := wire.LookupKnown(key)
			want = append(want, api.Name)
		}
	}
	_, rest, _ := strings.Cut(string(page), "<!-- unserved")
	table, _, _ := strings.Cut(rest, "<!-- end -->")
	for _, row := range regexp.MustCompile(`(?m)^\| ([A-Z][a-z][^|]*) \|`).FindAllStringSubmatch(table, -1) {
		got = append(got, strings.Split(row[1], ", ")...)
	}
	slices.Sort(got)
	slices.Sort(want)
	if diff := cmp.Diff(want, got); diff != "" || len(want) == 0 {
		t.Errorf("the table differs from the APIs that are not served (-want +got):\n%s", diff)
	}
}
