package services

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// headline returns the first line of the report.
func (s *swept) headline(t *testing.T) string {
	t.Helper()
	var text strings.Builder
	var parsed struct{ Result string }
	report.Write(&text, s.Result, report.JSON, report.Style{})
	if err := json.Unmarshal([]byte(text.String()), &parsed); err != nil {
		t.Fatal(err)
	}
	return parsed.Result
}

// declare gives each run more topics, as --topic does.
func declare(o *sweep.Options, topics ...string) {
	start := o.Start
	o.Start = func(l stage.Launch) (play.Broker, error) {
		b, err := start(l)
		if err == nil {
			c := server.Of(b).Config
			for _, name := range topics {
				c.Topics = append(c.Topics, broker.Topic{Name: name})
			}
		}
		return b, err
	}
}

// wantUntested wants a pass. gist is what its untested parts must mean, or "" if it must have none.
func wantUntested(t *testing.T, r *swept, gist string) {
	t.Helper()
	if !r.Passed() || len(r.Cells) == 0 || (len(r.Untested) == 0) != (gist == "") {
		t.Errorf("want a pass, with the untested part %q:\n%s", gist, r)
	}
	if gist != "" {
		r.want(t, says(inUntested, gist))
	}
}

func TestUntestedPartsOfApplication(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	worker := appDesign{Split: true, Flow: onlySends, Books: booksRows, Idempotent: true, Commits: afterRecord, OnFailure: retries, Orders: 2}
	t.Run("a process whose cells --only leaves out", func(t *testing.T) {
		r := sweepApp(t, &worker, "api:produce/after/kill")
		wantUntested(t, r, "")
		if !slices.ContainsFunc(r.NotTried, func(u trial.Untried) bool { return strings.Contains(u.What, deadTopic) }) {
			t.Errorf("the report does not name the empty topic %s:\n%s", deadTopic, r)
		}
	})
	t.Run("a process without work", func(t *testing.T) {
		o := worker.options(t, "api:produce/after/kill")
		o.Processes = append(o.Processes, "mailer=./mailer")
		wantUntested(t, sweepModel(t, &worker, o), "mailer got no cell")
	})
	t.Run("a relay that never sends", func(t *testing.T) {
		d := &appDesign{Split: true, Flow: viaOutbox, PollEvery: time.Hour, Orders: 2}
		o := d.options(t, "api:STORE/after/kill")
		wantUntested(t, sweepModel(t, d, o), `relay got no cell, and topics "`+ordersTopic+`" and "`+deadTopic+`" got no record`)
	})
	t.Run("no topic at all", func(t *testing.T) {
		d := &appDesign{Flow: viaOutbox, PollEvery: time.Hour, Orders: 2}
		o := d.options(t, "STORE/after/kill")
		start := o.Start
		o.Promises, o.Start = nil, func(l stage.Launch) (play.Broker, error) {
			b, err := start(l)
			if err == nil {
				server.Of(b).Config.Topics = nil
			}
			return b, err
		}
		r := sweepModel(t, d, o)
		if wantUntested(t, r, "Kafka got no record"); !strings.Contains(r.String(), "--forbid no-record") {
			t.Error(r)
		}
	})
	t.Run("a topic that only a fault fills", func(t *testing.T) {
		d := worker
		d.style, d.OnFailure = style{Names: 7, Nonsense: true}, movesFailure
		wantUntested(t, sweepApp(t, &d, "worker:STORE/before/cut"), "")
		wantUntested(t, sweepApp(t, &d, "api:produce/after/kill"), `topic "`+d.topic(deadTopic)+`" got no record`)
	})
}

func TestUntestedTopicOfService(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	d := plain(design{Sink: toTable, Key: true})
	wantUntested(t, sweepDesign(t, d, func(o *sweep.Options) {
		o.Only = []string{"offset_commit/after/kill"}
		declare(o, "refunds")
	}), `topic "refunds" got no record`)
}

// TestSlowFirstSend has an application that needs longer for its first record than the first run waits for an idle application.
func TestSlowFirstSend(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, d := range map[string]*appDesign{
		"a row waits while other routes follow": {PollEvery: 200 * time.Millisecond, Orders: 2, Pays: true},
		"the relay marks its rows":              {PollEvery: 200 * time.Millisecond, Orders: 3, Marks: true},
		"the order waits in memory":             {Flow: queueInMemory, Orders: 3},
	} {
		t.Run(name, func(t *testing.T) {
			d.Split, d.Flow, d.ColdSend = true, cmp.Or(d.Flow, viaOutbox), 2600*time.Millisecond
			o := d.options(t, "produce/after/disconnect")
			o.Start = func(l stage.Launch) (play.Broker, error) {
				w, err := newAppWorld(d, l)
				if err != nil {
					return nil, err
				}
				w.isBusy = true
				return w, nil
			}
			r := sweepModel(t, d, o)
			if len(r.Cells) != 1 || r.Cells[0].Outcome != cell.ExactlyOnce || r.Cells[0].Request != "POST /orders (line 10)" {
				t.Errorf("want one cell at the send of the second order:\n%s", r)
			}
		})
	}
}

// The relay polls less often than a cell waits for its fault at first.
func TestFaultAtSlowRelay(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	if s := sweepDesign(t, designOf(2000592), only("STORE/after/cut/2")); !s.Passed() || s.reachedCells() != 1 {
		t.Errorf("want a second run that reaches the fault:\n%s", s)
	}
}
