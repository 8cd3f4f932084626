package upstream

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestCheckOfOldCluster(t *testing.T) {
	for version, want := range map[int16]string{
		8: "may not read orders", 7: "the cluster does not say whether fencepost can read them\nnothing is missing", 5: "has no leader epochs",
	} {
		sent := kmsg.MetadataResponse{Version: version, Topics: []kmsg.MetadataResponseTopic{{Topic: new("orders")}}}
		received := kmsg.MetadataResponse{Version: version}
		if err := received.ReadFrom(sent.AppendTo(nil)); err != nil {
			t.Fatal(err)
		}
		r := new(Report)
		r.checkTopics(received.Topics)
		r.checkEpochs(version)
		if got := r.String(); !strings.Contains(got, want) || version < 8 && r.Unreadable != nil {
			t.Errorf("Metadata version %d: got %s, want %s", version, got, want)
		}
	}
}
