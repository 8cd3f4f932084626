package services

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// racing has an API, a relay and a consumer in one process. The consumer's time decides whether its write comes before the relay's.
func racing(workTime time.Duration) *appDesign {
	return &appDesign{
		Flow: viaOutbox, PollEvery: time.Second / 10, Marks: true, Books: booksRows, Idempotent: true, Commits: afterRecord, OnFailure: retries, WorkTime: workTime, Orders: 3,
	}
}

func listedCells(t *testing.T, d *appDesign, shard sweep.Shard) (lines []string) {
	o := d.options(t)
	o.List, o.Shard = true, shard
	for _, c := range sweepModel(t, d, o).Listed {
		lines = append(lines, fmt.Sprint(c.Name(), " ", c.Call))
	}
	slices.Sort(lines)
	return lines
}

func TestNamesDoNotDependOnTiming(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	want := listedCells(t, racing(time.Second), sweep.Shard{})
	var shards []string
	for i, workTime := range []time.Duration{0, time.Millisecond, 300 * time.Millisecond} {
		shards = append(shards, listedCells(t, racing(workTime), sweep.Shard{Index: i + 1, Count: 3})...)
	}
	slices.Sort(shards)
	if len(want) < 20 || !slices.Equal(shards, want) {
		t.Errorf("three shards with other timings have\n%s\nwant\n%s", strings.Join(shards, "\n"), strings.Join(want, "\n"))
	}
	outages := slices.DeleteFunc(want, func(line string) bool { return !strings.HasPrefix(line, "STORE/before/outage/") })
	if len(outages) != 3 {
		t.Errorf("got the outages %q, want one each for the API, the relay and the consumer", outages)
	}
}

func TestPatternWithNumberOfCall(t *testing.T) {
	const old = "STORE/after/kill/POST-orders.2"
	for flag, change := range map[string]func(*sweep.Options){
		"--only":   func(o *sweep.Options) { o.Only = []string{old} },
		"--allow":  func(o *sweep.Options) { o.Allow = []ended.Selector{{Pattern: old}} },
		"--forbid": func(o *sweep.Options) { o.Forbid = []string{old + "=moved"} },
	} {
		d := racing(0)
		o := d.options(t)
		change(&o)
		if s := sweepModel(t, d, o); len(s.Cells) > 0 || !strings.Contains(s.Error, "STORE/after/kill/POST-orders.post-finish-outbox") {
			t.Errorf("with %s, want an error with the new names:\n%s", flag, s)
		}
	}
}
