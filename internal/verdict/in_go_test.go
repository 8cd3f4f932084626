package verdict

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestEachFlagHasAnOption(t *testing.T) {
	own, _ := filepath.Glob("*.go")
	ofJournal, _ := filepath.Glob("journal/*.go")
	withFlag, found := regexp.MustCompile(`"([^"\n]*--[a-z][^"\n]*)"`), 0
	for _, file := range slices.Concat(own, ofJournal, []string{"../wire/unserved.go", "../ended/advice.go"}) {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, match := range withFlag.FindAllStringSubmatch(string(source), -1) {
			found++
			if got := SentenceInGo(match[1]); strings.Contains(got, "--") {
				t.Errorf("%s: %q still names a flag", file, got)
			}
		}
	}
	if found == 0 {
		t.Error("found no sentence with a flag")
	}
}

func TestInGo(t *testing.T) {
	report := Report{Notes: []string{MissingTopicNote("old--records")}, Topics: []Topic{{
		Name: "orders", State: AtLeastOnce, Counts: Counts{Records: 2, Batches: 2},
		Findings: []Finding{{Kind: Duplicated, Text: `value "ls --ordered"`, Advice: IdempotenceAdvice("", "shop", true), AdviceInGo: idempotenceAdviceInGo("", "shop", true)}},
		Doubts:   []Doubt{{Kind: DoubtAborted, DecidedBy: byRecords("orders").text}},
	}}}
	before, got := report.String(), InGo(report).String()
	for _, want := range []string{`kafkatest.Topic("old--records", 1)`, `value "ls --ordered"`, `kafkatest.Expect("at-least-once")`, `kafkatest.ExpectRecords("orders", N)`} {
		if !strings.Contains(got, want) {
			t.Errorf("want %s in:\n%s", want, got)
		}
	}
	if strings.Contains(got, "kafkajs") {
		t.Errorf("want no client for Node in:\n%s", got)
	}
	if report.String() != before {
		t.Error("InGo has changed its argument")
	}
}
