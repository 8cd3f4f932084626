package baseline

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/kinds"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the calls and writes of each kind of record.

// Target returns the record with an effect that has n others before it, as the usual cells count them. n is at least 1.
func (b *Baseline) Target(n int) int {
	if o := b.Spec.Input.Order; o != nil && n <= len(o.Targets) {
		return o.Targets[n-1]
	}
	return b.Effective[min(n, len(b.Effective)-1)]
}

// Probes returns the records whose calls may get the usual cells, the best one first. The very first record with an effect is none of
// them, because it also fills pools and caches.
func (b *Baseline) Probes() []int {
	later, _ := slices.BinarySearch(b.Effective, b.Target(1)+1)
	return slices.Concat([]int{b.Target(1)}, b.Effective[later:])
}

// Probed returns the record of each kind that the probe run has to feed alone, in the order of the input.
func (b *Baseline) Probed() (records []int) {
	for _, k := range b.Profile.Kinds {
		if !k.IsLeftOut {
			records = append(records, k.Record-k.MovedBy) // the kind's record before aim has moved it
		}
	}
	slices.Sort(records)
	return records
}

// FindSteps sets the calls and Produce requests of each kind. probe is the run that has fed the record of each kind alone.
// probe may be nil if there is one kind and no dependency.
func (b *Baseline) FindSteps(probe *recording.Recording) {
	profile := &b.Profile
	if len(profile.Kinds) == 0 {
		return
	}
	if probe == nil {
		for _, topic := range profile.Outputs {
			profile.Kinds[0].Steps = append(profile.Kinds[0].Steps, b.producesTo(topic)...)
		}
	} else {
		if !probe.Survey.LacksActs {
			b.Alone, b.AloneFed, b.AloneRun = story.NewRun(probe.Acts, &probe.Trace), probe.Fed, probe.Name
		}
		for n, k := range profile.Kinds {
			if acts, ok := probe.Survey.Alone[k.Record]; ok && !b.isWrittenOnlyInProbe(acts, k) {
				profile.Kinds[n].Steps = b.stepsOfRecord(k.Record, acts, probe)
			}
		}
	}
	for n := range profile.Kinds {
		b.markSteps(n)
	}
	if other := b.otherWrites(profile.Kinds); other != nil {
		profile.Kinds = append(profile.Kinds, trial.Kind{Name: trial.OtherWrites, Label: "other writes", Record: trial.AnyRecord, Steps: other})
	}
	for n := range profile.Kinds {
		b.completeKind(&profile.Kinds[n])
	}
	profile.SharedRows = b.sharedRows()
	if profile.LastWrite == nil {
		profile.LastWrite = lastOfSeveralWrites(&profile.Kinds[0])
	}
}

// isWrittenOnlyInProbe reports whether the probe run wrote the kind's record, but the reference run did not.
//
// For example, a consumer writes batches of 5, and the record is the last of 12. The reference run never writes it.
// A cell that made the consumer write it would report an unexpected output.
func (b *Baseline) isWrittenOnlyInProbe(probeActs []trace.Act, kind trial.Kind) bool {
	if len(kind.Sinks) > 0 {
		return false // the reference run has an output for the record
	}
	if len(b.usualActs) >= trace.MaxActs {
		return false // the reference trace is truncated, so a missing write proves nothing
	}
	writesRecord := func(a trace.Act) bool { return a.Writes && slices.Contains(a.Inputs, kind.Record) }
	return slices.ContainsFunc(probeActs, writesRecord) && !slices.ContainsFunc(b.usualActs, writesRecord)
}

// producesTo returns the step of each process that writes to a topic.
func (b *Baseline) producesTo(topic string) (steps []trial.Step) {
	if b.Spec.ProcessCount() == 1 {
		return []trial.Step{trial.ProduceStep(topic, dependency.AnyInstance)}
	}
	for _, s := range b.Profile.Processes {
		if slices.Contains(s.Outputs, topic) {
			steps = append(steps, trial.ProduceStep(topic, s.Instance))
		}
	}
	return steps
}

// stepOf converts an act to a step. ok reports whether the act is work for the input: a Produce to an output topic, or a call to a dependency.
func (b *Baseline) stepOf(a *trace.Act, run string) (s trial.Step, ok bool) {
	instance := a.Instance
	if b.Spec.ProcessCount() == 1 {
		instance = dependency.AnyInstance
	}
	if a.Kind == trace.Written {
		topic := naming.PlainName(a.Topic, run)
		return trial.ProduceStep(topic, instance), slices.Contains(b.Profile.Outputs, topic)
	}
	s = trial.Step{Dependency: a.Dependency, Point: dependency.Point{
		Shape: a.Shape, Nth: 1, Text: a.Text, Uncut: a.Uncut, SQL: a.SQL, Writes: a.Writes, Instance: instance, InTxn: a.Txn == trace.Begins || a.Txn == trace.Inside,
	}}
	return s, a.Kind == trace.Called && b.isCallForInput(a)
}

// isCallForInput reports whether the input has caused a call, so that a fault can be aimed at it.
func (b *Baseline) isCallForInput(call *trace.Act) bool {
	if call.Shape == "" {
		return false // another run could not find the call again
	}
	if call.Chatter {
		return false // a driver's own call, such as PING
	}
	if call.Dependency == spec.RegistryVariable {
		return false // a client asks the schema registry only once
	}
	hasSameShape := func(poll dependency.Call) bool { return poll.Shape == call.Shape }
	for _, c := range b.Profile.Calls {
		if c.Dependency == call.Dependency && slices.ContainsFunc(c.Idle, hasSameShape) {
			return false // the program also makes the call without input, as with the poll of an outbox
		}
	}
	return true
}

// stepsOfRecord returns the steps of a record. acts are what the program did in the probe run when the record was fed alone.
func (b *Baseline) stepsOfRecord(record int, acts []trace.Act, probe *recording.Recording) []trial.Step {
	// A record that was written earlier is not in this batch, although its words may be: a refund has the id of its payment.
	var isDone map[int]bool
	if len(acts) > 0 {
		isDone = writtenBefore(probe.Acts, acts[0].Seconds)
	}
	isOther := func(input int) bool { return input != record && !isDone[input] }
	hasOwn, hasOthers := false, false
	for n := range acts {
		if _, ok := b.stepOf(&acts[n], probe.Name); ok {
			hasOwn = hasOwn || slices.Contains(acts[n].Inputs, record)
			hasOthers = hasOthers || slices.ContainsFunc(acts[n].Inputs, isOther)
		}
	}
	if !hasOwn && len(b.actsOf[record]) > 0 && !isNamedEarly(probe.Acts, record) {
		// The record has stayed in a buffer, so take its acts from the reference run.
		return b.stepsIn(b.usualActs, b.Run, record, ownAmong(b.usualActs, record))
	}
	if hasOthers {
		// Other records were in its batch, so only its own acts count.
		return b.stepsIn(acts, probe.Name, record, ownAmong(acts, record))
	}
	return b.stepsIn(acts, probe.Name, record, func(*trace.Act) bool { return true })
}

// isNamedEarly reports whether an act has the word of a record whose file is still closed. Such a word cannot tell which acts are the record's.
// For example, the INSERT of an order has the amount that names its payment.
func isNamedEarly(acts []trace.Act, record int) bool {
	return slices.ContainsFunc(acts, func(a trace.Act) bool {
		return slices.Contains(a.ByWords, record) && !slices.Contains(a.Inputs, record)
	})
}

// writtenBefore returns the input records that a run has written before a time.
func writtenBefore(acts []trace.Act, seconds float64) map[int]bool {
	written := map[int]bool{}
	for n := 0; n < len(acts) && acts[n].Seconds < seconds; n++ {
		if acts[n].Writes {
			for _, input := range acts[n].Inputs {
				written[input] = true
			}
		}
	}
	return written
}

// ownAmong returns a test for the acts that belong to a record. A call or a Produce belongs to the record whose word it has.
// A read without a word of any record, such as that of a rate, belongs to the same record as the next act of its process.
func ownAmong(acts []trace.Act, record int) func(*trace.Act) bool {
	isOwn := map[*trace.Act]bool{}
	isNextOwn := map[int]bool{} // by instance
	for n := range slices.Backward(acts) {
		a := &acts[n]
		isRead := a.Kind == trace.Called && !a.Writes
		hasWord := len(a.Inputs) > 0 || len(a.Shared) > 0
		if isRead && !hasWord {
			isOwn[a] = isNextOwn[a.Instance]
		} else if a.Kind == trace.Called || a.Kind == trace.Written {
			isOwn[a] = slices.Contains(a.Inputs, record)
			isNextOwn[a.Instance] = isOwn[a]
		}
	}
	return func(a *trace.Act) bool { return isOwn[a] }
}

// stepsIn returns the numbered steps of the chosen acts and of their commits, one process after the other.
// A step is aimed at the record if every chosen act of its shape has a word of the record.
func (b *Baseline) stepsIn(acts []trace.Act, run string, record int, isChosen func(*trace.Act) bool) []trial.Step {
	steps, lacksWord := b.chosenSteps(acts, run, record, isChosen)
	steps = limitRepeats(steps)
	slices.SortStableFunc(steps, func(x, y trial.Step) int { return x.Instance - y.Instance })
	numbers := map[string]int{} // by dependency
	for i, s := range steps {
		numbers[s.Dependency]++
		steps[i].Number = numbers[s.Dependency]
		if !lacksWord[s.Key()] {
			steps[i].Of = lists.At(record)
		}
	}
	return slices.DeleteFunc(steps, func(s trial.Step) bool { return s.Number > dependency.MaxPoints })
}

// chosenSteps returns a step for each chosen act, and for the COMMIT of each transaction that has a chosen act.
// lacksWord has the keys of the steps that occur without a word of the record.
func (b *Baseline) chosenSteps(acts []trace.Act, run string, record int, isChosen func(*trace.Act) bool) (steps []trial.Step, lacksWord map[string]bool) {
	type connection struct{ dependency, id string }
	lastInTxn := map[connection]trial.Step{} // the last chosen step of each open transaction
	lacksWord = map[string]bool{}
	for n := range acts {
		a := &acts[n]
		conn := connection{a.Dependency, a.Conn}
		s, isWork := b.stepOf(a, run)
		last, isOpen := lastInTxn[conn]
		if !s.InTxn {
			delete(lastInTxn, conn)
		}
		if !isWork {
			continue
		}
		switch {
		case isChosen(a):
			if !slices.Contains(a.Inputs, record) {
				lacksWord[s.Key()] = true
			}
		case isOpen && a.Txn == trace.Commits:
			// A COMMIT names no record, so it is found by the statement before it.
			s.EndOf = last.Shape
			lacksWord[s.Key()] = lacksWord[last.Key()]
		default:
			continue
		}
		if s.InTxn {
			lastInTxn[conn] = s
		}
		steps = append(steps, s)
	}
	return steps, lacksWord
}

// limitRepeats sets Nth of each step, and keeps only the first few of equal steps, as in a loop.
func limitRepeats(steps []trial.Step) (kept []trial.Step) {
	seen := map[string]int{}
	for _, s := range steps {
		seen[s.Key()]++
		s.Nth = seen[s.Key()]
		limit := dependency.MaxPointsOfShape
		isCommit := s.EndOf != ""
		if s.IsProduce() || isCommit {
			limit = 1
		}
		if s.Nth <= limit {
			kept = append(kept, s)
		}
	}
	return kept
}

// markSteps marks the steps of a kind that the usual cells already hit, so that the kind gets no second cell there.
func (b *Baseline) markSteps(kind int) {
	steps := b.Profile.Kinds[kind].Steps
	for i, s := range steps {
		if s.IsProduce() {
			steps[i].HasCells = b.isFirstIn(s.Topic, kind)
			continue
		}
		usual := b.Profile.CallsTo(s.Dependency) // the usual cells are at the calls of one record
		isAtStep := func(p dependency.Point) bool { return isSameCall(p, s) }
		steps[i].HasCells = b.KindOf(usual.Record) == kind && slices.ContainsFunc(usual.Points, isAtStep)
	}
}

// isSameCall reports whether a point and a step are the same call of the same process.
func isSameCall(p dependency.Point, s trial.Step) bool {
	if p.Instance != s.Instance {
		return false
	}
	if p.Shape == s.Shape {
		return true
	}
	// Any two commits match, because the shape of a commit has the last statement, which may be that of any record in a batch.
	stepCommits := s.EndOf != ""
	pointCommits := p.Writes && !p.InTxn
	return stepCommits && pointCommits
}

// isFirstIn reports whether the usual cells at the first Produce to a topic hit a record of a kind. The program may read any partition first.
// So in each input partition, the first record that causes such a Produce must be of that kind.
func (b *Baseline) isFirstIn(topic string, kind int) bool {
	isToTopic := func(s trial.Step) bool { return s.Topic == topic }
	seen := map[trace.Partition]bool{}
	for record, at := range b.UsualFed {
		own := b.KindOf(record)
		if own == kinds.None || seen[at.Partition] {
			continue
		}
		if !slices.ContainsFunc(b.Profile.Kinds[own].Steps, isToTopic) {
			continue
		}
		if own != kind {
			return false
		}
		seen[at.Partition] = true
	}
	return slices.Index(b.Profile.Outputs, topic) < trial.MaxOwnCells // further topics get no usual cells of their own
}

// commonWrites returns each write that both runs make between their first input and their first stop, apart from commits.
func (b *Baseline) commonWrites(x, y *recording.Recording) []trial.Step {
	writesIn := func(r *recording.Recording) (all []trial.Step, keys map[string]bool) {
		keys = map[string]bool{}
		for _, a := range atWork(r.Acts) {
			endsTxn := a.Txn == trace.Commits || a.Txn == trace.Aborts
			if !a.Writes || endsTxn {
				continue
			}
			if s, ok := b.stepOf(&a, r.Name); ok && !keys[s.Key()] {
				all = append(all, s)
				keys[s.Key()] = true
			}
		}
		return all, keys
	}
	all, _ := writesIn(x)
	_, inOther := writesIn(y)
	return lists.Filter(all, func(s trial.Step) bool { return inOther[s.Key()] })
}

// atWork returns the acts from the first input or request until the first stop.
func atWork(acts []trace.Act) []trace.Act {
	first := slices.IndexFunc(acts, func(a trace.Act) bool { return a.Kind == trace.Fed || a.Kind == trace.Requested })
	if first < 0 {
		return nil
	}
	acts = acts[first:]
	if stop := slices.IndexFunc(acts, func(a trace.Act) bool { return a.Kind == trace.Stopped }); stop >= 0 {
		return acts[:stop]
	}
	return acts
}

// otherWrites returns the calls that write without faults, and that belong to none of some kinds, such as a write of collected rows on a timer.
func (b *Baseline) otherWrites(all []trial.Kind) []trial.Step {
	lacksCells := map[string]bool{} // by the key of a step
	for _, s := range b.Profile.Writes {
		isAtStep := func(p dependency.Point) bool { return p.Shape == s.Shape && p.Instance == s.Instance }
		lacksCells[s.Key()] = !s.IsProduce() && !slices.ContainsFunc(b.Profile.CallsTo(s.Dependency).Points, isAtStep)
	}
	for _, k := range all {
		if k.IsLeftOut {
			return nil // the remaining writes may belong to this kind, whose steps are not known
		}
		for _, s := range k.Steps {
			delete(lacksCells, s.Key())
		}
	}
	return b.stepsIn(atWork(b.usualActs), b.Run, trial.AnyRecord, func(a *trace.Act) bool {
		s, _ := b.stepOf(a, b.Run)
		isChosen := lacksCells[s.Key()]
		delete(lacksCells, s.Key()) // choose each write only once
		return isChosen
	})
}

// completeKind marks the steps of a relay, and adds the topics and tables that the kind's steps write to its sinks.
func (b *Baseline) completeKind(k *trial.Kind) {
	markRelay(k.Steps, PolledTables(&recording.Survey{Tables: b.Survey.Tables, Calls: b.Profile.Calls}))
	k.Sinks = slices.Clone(k.Sinks)
	for _, s := range k.Steps {
		if s.IsProduce() {
			k.Sinks = text.AppendNew(k.Sinks, s.Topic)
			continue
		}
		for _, sink := range b.Survey.WrittenTables {
			if s.Writes && s.Access().WritesTo(phrase.UserName(sink)) {
				k.Sinks = text.AppendNew(k.Sinks, sink)
			}
		}
	}
	slices.Sort(k.Sinks)
}

// markRelay sets IsRelays for the steps that send a stored row: a Produce, directly followed by a write to a polled table.
// For example, in INSERT INTO outbox, Produce, UPDATE outbox, COMMIT, the last three steps are the relay's.
func markRelay(steps []trial.Step, polled []string) {
	isWritingCall := func(s trial.Step) bool { return !s.IsProduce() && s.Writes }
	marksRow := func(s trial.Step) bool {
		return isWritingCall(s) && slices.ContainsFunc(polled, func(table string) bool { return s.Access().Uses(phrase.UserName(table)) })
	}
	stored := slices.IndexFunc(steps, isWritingCall)
	if stored < 0 {
		return
	}
	for i := stored + 1; i+1 < len(steps); i++ {
		if !steps[i].IsProduce() || !marksRow(steps[i+1]) {
			continue
		}
		steps[i].IsRelays = true
		for i++; i < len(steps); i++ { // the write, and the rest of its transaction
			steps[i].IsRelays = true
			if !steps[i].InTxn {
				break
			}
		}
	}
}
