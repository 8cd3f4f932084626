package services

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file has all words of a report that a score depends on, because no field of a result has their facts.
// A new wording needs the same change here. Without it, TestPhrasesOfAdvice fails, or the test that a function names.

// movesLate reports whether a problem says that the program keeps making dead letters. TestMoved needs it to be true.
func (s *swept) movesLate() bool {
	isLate := func(p result.Problem) bool { return strings.Contains(p.Text, "after the fault was over") }
	return slices.ContainsFunc(s.Cells, func(c result.CellResult) bool { return slices.ContainsFunc(c.Problems, isLate) })
}

// mayHideLoss reports whether an untested part says that a loss may not show. TestHiddenLossIsUntested needs it to be true.
func (s *swept) mayHideLoss() bool {
	return slices.ContainsFunc(s.Untested, func(part string) bool { return strings.Contains(part, "a loss ") })
}

// notesDamage reports whether a note says that the amount in one of some outputs differs. TestUnjudgedAmount needs it to be true.
func (s *swept) notesDamage(outputs []string) bool {
	return slices.ContainsFunc(s.Notes, func(n note.Note) bool {
		return slices.ContainsFunc(outputs, func(name string) bool { return strings.HasPrefix(n.Text, name+"."+s.model.word("cents")+" differs") })
	})
}

// advice has the beginning of each advice that a report may give, and whether following it corrects a mistake of the design. Any other is wrong.
var advice = []struct {
	begins string
	helps  func(*design) bool
}{
	{"commit offsets only after the", commitsTooEarly},
	{"commit offsets only after the work of their records is stored", func(d *design) bool { return d.ForgetsTable }},
	{"do not commit the record after the last attempt", commitsPastFailure},
	{"set auto.offset.reset=earliest", func(d *design) bool { return d.Latest }},
	{"do not commit past a record whose work has failed", commitsPastFailure},
	{"when a shutdown ends the retries", commitsPastFailure},
	{"after a commit that fails, exit", commitsPastFailure},
	{"do not commit past a record that waits for its retry", commitsPastFailure},
	{"an outage outlasts a few attempts", commitsPastFailure},
	{"wait for the result of each send and do not commit past a failure", commitsPastFailure},
	{"the program aborts the transaction, but reads on", commitsPastFailure},
	{"after the fault, ", commitsPastFailure},
	{"check the result of each send before the commit", goesOnAfterFailure},
	{"mark work as done only after the output is acknowledged", func(d *design) bool { return d.hasOutbox() && goesOnAfterFailure(d) }},
	{"let the relay mark or delete a row only after", func(d *design) bool { return d.hasOutbox() && goesOnAfterFailure(d) }},
	{"commit only up to the first unfinished record", func(d *design) bool { return d.CommitsHighest || commitsTooEarly(d) || d.OnFailure == retriesAside }},
	{"after a failure, go on with the rest of the poll", func(d *design) bool { return d.RewindsOne }},
	{"handle the records of a poll even if", func(d *design) bool { return d.DropsFetch }},
	{"commit only what is done", commitsTooEarly},
	{"handle the error of each record on its own", func(d *design) bool {
		return d.OnBad == dropsBatch || d.OnBad == stopsAtBad && d.Commits == timerFetched
	}},
	{"wait for the result of the dead letter's write", func(d *design) bool { return d.SkipsDeadLetter }},
	{"commit a record of the retry topic only when", func(d *design) bool { return d.Retrier.commitsEarly() }},
	{"check the status and the body of each response", func(d *design) bool { return d.IgnoresBody || commitsPastFailure(d) }},
	{"before partitions are revoked, finish their records or leave their offsets uncommitted", commitsTooEarly},

	{"after a failure, work the record out again", func(d *design) bool { return d.DefaultsRate || d.AddsAtRetry }},

	{"hold later records back until the retry", func(d *design) bool { return d.OnFailure == retriesBehind || d.OnFailure == retriesAside }},
	{"make the effect idempotent", repeatsWork},
	{"repeat only what has failed", repeatsWork},
	{"send an Idempotency-Key", repeatsWork},
	{"a call that fails may have had its effect", repeatsWork},
	{"commit the offsets in the transaction that writes the output", repeatsWork},
	{"an instance that was paused does not know", repeatsWork},
	{"let only one instance take each piece of work", func(d *design) bool { return d.SharesOutbox }},
	{"commit the offset after the last record", func(d *design) bool { return d.Commits == oneShort }},
	{"on SIGTERM, finish the work and commit it", func(d *design) bool { return !d.Graceful || d.Commits == never }},
	{"when partitions are revoked, commit what is done", func(d *design) bool { return d.Commits == never }},
}

// appAdvice has the beginning of each advice that a report may give, and whether following it corrects a mistake of the design. Any other is wrong.
var appAdvice = []struct {
	begins string
	helps  func(*appDesign) bool
}{
	{"write the event to an outbox table", func(d *appDesign) bool { return !d.hasRelay() && !d.hasWorkerFlaw() && !d.hasKeyFlaw() }},
	{"commit the offset only after the work is stored", func(d *appDesign) bool { return d.hasWorkerFlaw() && d.Idempotent }},
	{"an outage outlasts a few attempts", func(d *appDesign) bool { return d.hasWorkerFlaw() && d.Idempotent }},
	{"let the relay mark or delete a row only after", func(d *appDesign) bool { return d.hasRelay() && (d.MarksEarly || d.IgnoresError) }},
	{"store the idempotency key in the same transaction", func(d *appDesign) bool { return d.Idempotency == keyBefore || d.Idempotency == keyAfter }},
	{"give the idempotency key a unique constraint", (*appDesign).hasKeyFlaw},
	{"respond only after the broker has acknowledged", func(d *appDesign) bool {
		return d.RespondsEarly || d.IgnoresError || d.RetriesSend > 0 || d.Flow == queueInMemory
	}},
	{"respond only after the work is stored", func(d *appDesign) bool { return d.Flow == queueInMemory }},
	{"send the same key and value in each attempt", func(d *appDesign) bool { return d.Flow == sendThenCommit }},
	{"turn on idempotence", (*appDesign).hasAvoidableRepeats},
	{"a record may come again: make the effect idempotent", func(d *appDesign) bool { return !d.Idempotent }},
	{"do not repeat the work because a later step has failed", func(d *appDesign) bool { return !d.Idempotent }},
	{"a call that fails may have had its effect: make it idempotent", func(d *appDesign) bool { return !d.Idempotent }},
}

// TestPhrasesOfAdvice finds each beginning of an advice in the code. Otherwise -update would save reworded advice as wrong.
func TestPhrasesOfAdvice(t *testing.T) {
	literals := literalsIn(t, "../../sweep", "../../verdict")
	var beginnings []string
	for _, a := range advice {
		beginnings = append(beginnings, a.begins)
	}
	for _, a := range appAdvice {
		beginnings = append(beginnings, a.begins)
	}
	for _, begins := range beginnings {
		if !slices.ContainsFunc(literals, func(l string) bool { return strings.HasPrefix(l, begins) }) {
			t.Errorf("no string in the code begins with %q; give phrases_test.go the new words", begins)
		}
	}
}

// literalsIn returns the strings in the code below some directories, without those of tests.
func literalsIn(t *testing.T, dirs ...string) (all []string) {
	collect := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile(path, -1, len(source)), source, nil, 0)
		for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
			if kind == token.STRING {
				value, _ := strconv.Unquote(text) // the scanner has checked it
				all = append(all, value)
			}
		}
		return err
	}
	for _, dir := range dirs {
		if err := filepath.WalkDir(dir, collect); err != nil {
			t.Fatal(err)
		}
	}
	return all
}
