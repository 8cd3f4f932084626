package services

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has causes that the broker, a proxy or the sweep itself has seen, and that a report has to name.

// beginWith lets each process of a sweep do something first.
func beginWith(o *sweep.Options, prelude func(*proc)) {
	changeWorlds(o, func(w *world, _ stage.Launch) { w.prelude = prelude })
}

// changeWorlds changes the world of each run of a sweep.
func changeWorlds(o *sweep.Options, change func(*world, stage.Launch)) {
	start := o.Start
	o.Start = func(l stage.Launch) (play.Broker, error) {
		b, err := start(l)
		if err == nil {
			change(b.(interface{ base() *world }).base(), l)
		}
		return b, err
	}
}

func TestOldRequestAtStart(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*sweep.Options)
		then   func(*proc)
	}{
		"a service that exits":      {func(*sweep.Options) {}, func(p *proc) { p.exit(1) }},
		"a service that waits":      {func(*sweep.Options) {}, (*proc).hang},
		"a program that ends":       {func(o *sweep.Options) { o.Inputs = nil }, func(p *proc) { p.exit(1) }},
		"an application that exits": {nil, func(p *proc) { p.exit(1) }},
		"an application that waits": {nil, (*proc).hang},
	} {
		t.Run(name, func(t *testing.T) {
			prelude := func(p *proc) {
				if _, err := (&client{proc: p}).send(&kmsg.CreateTopicsRequest{Version: 0}, requestTimeout); err != nil {
					c.then(p)
				}
			}
			var r *swept
			if c.change == nil {
				d := &appDesign{Flow: onlySends, Orders: 2}
				o := d.options(t)
				beginWith(&o, prelude)
				r = sweepModel(t, d, o)
			} else {
				r = sweepDesign(t, plain(design{Sink: toTopic}), func(o *sweep.Options) {
					c.change(o)
					beginWith(o, prelude)
				})
			}
			const want = "the broker has rejected a request of the program: CreateTopics v0 is not served (--kafka-version 3.9 serves it)\n"
			if !strings.HasPrefix(r.Error, want) || strings.Count(r.Error, "CreateTopics") != 1 {
				t.Errorf("want an error that names the request first, and once:\n%s", r.Error)
			}
		})
	}
}

func TestSigtermAtProduce(t *testing.T) {
	const killed = "SIGTERM while a Produce was held, and the sweep killed it 13s later"
	for name, c := range map[string]struct {
		design  appDesign
		prelude func(*proc)
		want    cell.Outcome
		says    check
	}{
		"it flushes": {design: appDesign{Graceful: true}, want: cell.ExactlyOnce},
		"it exits":   {want: cell.Lost, says: both(says(inMoment, "the sweep has not killed it"), says(inStory, "nor does a step say so"))},
		"it freezes": {
			prelude: func(p *proc) { p.onTerm = p.Pause }, want: cell.Lost,
			says: both(says(inMoment, killed), says(inStory, "killed by the sweep 13s later, and started again")),
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := &c.design
			d.Flow, d.RespondsEarly, d.Orders = onlySends, true, 3
			o := d.options(t, "sigterm")
			beginWith(&o, c.prelude)
			r := sweepModel(t, d, o)
			if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || r.Cells[0].Breaks != r.ledgers[0].isBroken() {
				t.Errorf("want %s:\n%s", c.want, r)
			}
			r.want(t, c.says)
		})
	}
}

func TestSameErrorAgain(t *testing.T) {
	rejectAfterRestart := func(p *proc) {
		p.world.mu.Lock()
		defer p.world.mu.Unlock()
		if len(p.world.services) == 2 {
			if err := p.world.Fault("error INVALID_RECORD before produce times=all"); err != nil {
				t.Error(err)
			}
		}
	}
	atProduce, atCall := both(mentions("invoices"), mentions("INVALID_RECORD")), both(mentions("POST /charges"), mentions("409"))
	// The number of errors depends on the timing.
	withoutCount := ofFindings(func(f result.Finding) string {
		return regexp.MustCompile(`\d+`).ReplaceAllString(strings.Join([]string{f.Text, f.Because, f.Evidence, f.Advice}, "\n"), "N")
	})
	for name, c := range map[string]struct {
		design  design
		cell    string
		prelude func(*proc)
		timeout time.Duration
		want    cell.Outcome
		names   check
	}{
		"a Produce":             {design{Sink: toTopic}, "produce/before/kill", rejectAfterRestart, 0, cell.Hung, atProduce},
		"a Produce with pauses": {design{Sink: toTopic, RetryAfter: 2 * time.Second}, "produce/before/kill", rejectAfterRestart, 0, cell.Hung, atProduce},
		"a call":                {design{Key: true, RejectsRepeat: true}, "STORE/after/kill/1", nil, 15 * time.Second, cell.Hung, atCall},
		"a call beside a loss":  {design{Key: true, RejectsRepeat: true}, "STORE/after/kill/1", nil, 0, cell.Lost, atCall},
	} {
		t.Run(name, func(t *testing.T) {
			r := sweepDesign(t, plain(c.design), func(o *sweep.Options) {
				o.Only, o.Timeout = []string{c.cell}, c.timeout
				beginWith(o, c.prelude)
			})
			r.want(t, holds("a finding that is "+string(c.want), func(s *swept) bool { return s.hasFinding(func(f result.Finding) bool { return f.Outcome == c.want }) }))
			r.want(t, c.names, omits("--timeout"), omits("--wait"), omits("--ignore"), says(withoutCount, "a request got the same error many times in a row, so the program is not idle"))
		})
	}
}

func TestSecondInstanceInCall(t *testing.T) {
	r := sweepDesign(t, plain(design{Sink: toTable, Key: true}), func(o *sweep.Options) {
		o.Only = []string{"fetch/after/pause"}
		beginWith(o, func(p *proc) {
			if p.env["FENCEPOST_INSTANCE"] == "2" {
				p.call(takeLock, "", nil, nil)
			}
		})
	})
	if len(r.Cells) != 1 || !strings.Contains(r.Cells[0].Note, "POST /lock") || !strings.Contains(r.Cells[0].Note, "STORE") {
		t.Errorf("want a cell whose note names the call:\n%s", r)
	}
}

func TestExpiredRecords(t *testing.T) {
	for name, cellOfRecord := range map[string]string{"without faults": "", "only in a cell": "STORE/after/kill/1"} {
		t.Run(name, func(t *testing.T) {
			r := sweepDesign(t, plain(design{Sink: toTable, Key: true}), func(o *sweep.Options) {
				o.Only, o.Forbid = []string{"STORE/after/kill/1"}, []string{"expired"}
				beginWith(o, func(p *proc) {
					if p.env["FENCEPOST_CELL"] != cmp.Or(cellOfRecord, "none") {
						return
					}
					var err error
					if s := server.Of(p.world.Broker); !slices.Contains(s.Topics(), "events") { // a restart finds it
						err = s.Backend.CreateTopic("events", 1, map[string]string{"retention.ms": "60000"})
					}
					if err = cmp.Or(err, (&client{proc: p}).newProducer(nil).write("events", []byte("from 1970"))); err != nil {
						t.Error(err)
					}
				})
			})
			if n := inNote(note.Expired)(r); r.Broken > 0 || len(n) != 1 || !strings.Contains(n[0], "events") || !strings.Contains(n[0], "retention.ms") {
				t.Errorf("want no bug, and a note that names the topic and its setting:\n%s", r)
			}
			r.want(t, forbidsNote(note.Expired))
		})
	}
}
