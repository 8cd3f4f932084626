package judge

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestListsOfVerdict(t *testing.T) {
	topic := verdict.Topic{Name: "orders", State: verdict.NotExactlyOnce, Totals: map[verdict.Kind]int{verdict.Missing: 50, verdict.Duplicated: 1}}
	var want []string
	for i := range 24 {
		want = append(want, fmt.Sprintf("2 records from key %q", fmt.Sprint("o-", 3*i)))
		topic.Findings = append(topic.Findings, verdict.Finding{Kind: verdict.Missing, Records: 2, Text: want[i]})
	}
	topic.Findings = append(topic.Findings, verdict.Finding{Kind: verdict.Duplicated, Records: 1, Text: "the text has this one"})
	v := &verdict.Report{State: verdict.NotExactlyOnce, Topics: []verdict.Topic{topic}}
	got := listsOfVerdict(v, v.String())
	if len(got) != 1 || !slices.Equal(got[0].Entries, want) || got[0].Records != 50 || got[0].Omitted != 2 {
		t.Errorf("got %+v", got)
	}
}
