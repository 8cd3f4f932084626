package baseline

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the calls and writes of each kind of record.

// Probed returns the records that have to be fed alone, in their order. In an input with a lead, no fault can hit the records of that.
func (b *Baseline) Probed() (records []int) {
	for _, k := range b.Profile.Kinds {
		if !k.IsLeftOut && k.Record >= b.Spec.Input.Lead {
			records = append(records, k.Record-k.MovedBy)
		}
	}
	slices.Sort(records)
	return records
}

// FindSteps completes the kinds. probe is the run that has fed their records alone. It may be nil if there is one kind and no dependency.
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
			if acts, ok := probe.Survey.Alone[k.Record]; ok && !b.isOnlyWorkedIn(acts, k) {
				profile.Kinds[n].Steps = b.stepsOfRecord(k.Record, acts, probe)
			}
		}
	}
	for n := range profile.Kinds {
		b.markSteps(n)
	}
	if other := b.otherWrites(); other != nil {
		profile.Kinds = append(profile.Kinds, cell.Kind{Name: cell.OtherWrites, Label: "other writes", Record: cell.AnyRecord, Steps: other})
	}
	for n := range profile.Kinds {
		b.completeKind(&profile.Kinds[n])
	}
}

// isOnlyWorkedIn reports whether some acts write the record of a kind, although the runs that cells are compared with do nothing for it. It may
// have waited for a full batch there, so its output would count as not expected.
func (b *Baseline) isOnlyWorkedIn(acts []trace.Act, k cell.Kind) bool {
	writes := func(a trace.Act) bool { return a.Writes && slices.Contains(a.Inputs, k.Record) }
	return len(k.Sinks) == 0 && len(b.usualActs) < trace.MaxActs && slices.ContainsFunc(acts, writes) && !slices.ContainsFunc(b.usualActs, writes)
}

// producesTo returns the step of each process that writes to a topic.
func (b *Baseline) producesTo(topic string) (steps []cell.Step) {
	if b.Spec.ProcessCount() == 1 {
		return []cell.Step{cell.ProduceStep(topic, 0)}
	}
	for _, s := range b.Profile.Processes {
		if slices.Contains(s.Outputs, topic) {
			steps = append(steps, cell.ProduceStep(topic, s.Instance))
		}
	}
	return steps
}

// stepOf reports whether an act is work for the input, and no poll or the like.
func (b *Baseline) stepOf(a *trace.Act, run string) (s cell.Step, ok bool) {
	instance := a.Instance
	if b.Spec.ProcessCount() == 1 {
		instance = 0
	}
	if topic := stage.PlainName(a.Topic, run); a.Kind == trace.Written {
		return cell.ProduceStep(topic, instance), slices.Contains(b.Profile.Outputs, topic)
	}
	isPoll := func(c cell.Calls) bool {
		return c.Dependency == a.Dependency && slices.ContainsFunc(c.Idle, func(poll dependency.Call) bool { return poll.Shape == a.Shape })
	}
	s = cell.Step{Dependency: a.Dependency, Point: dependency.Point{
		Shape: a.Shape, Nth: 1, Text: a.Text, Uncut: a.Uncut, SQL: a.SQL, Writes: a.Writes, Instance: instance, InTxn: a.Txn == trace.Begins || a.Txn == trace.Inside,
	}}
	return s, a.Kind == trace.Called && a.Shape != "" && !a.Chatter && a.Dependency != stage.RegistryVariable && !slices.ContainsFunc(b.Profile.Calls, isPoll)
}

// stepsOfRecord returns the steps of a record that was fed alone. If other records were in its batch, only the acts with its words count. If it
// stayed in a buffer, those of the run without faults do. A record that was written before is not in its batch: a refund has words of its payment.
func (b *Baseline) stepsOfRecord(record int, acts []trace.Act, probe *recording.Recording) []cell.Step {
	run, isDone := probe.Name, map[int]bool{record: true}
	for n := 0; len(acts) > 0 && n < len(probe.Acts) && probe.Acts[n].Seconds < acts[0].Seconds; n++ {
		for _, i := range probe.Acts[n].Inputs {
			isDone[i] = isDone[i] || probe.Acts[n].Writes
		}
	}
	hasOwn, hasOthers := false, false
	for n := range acts {
		if _, ok := b.stepOf(&acts[n], run); ok {
			hasOwn = hasOwn || slices.Contains(acts[n].Inputs, record)
			hasOthers = hasOthers || slices.ContainsFunc(acts[n].Inputs, func(i int) bool { return !isDone[i] })
		}
	}
	switch {
	case !hasOwn && len(b.actsOf[record]) > 0:
		return b.stepsIn(b.usualActs, b.Run, record, ownAmong(b.usualActs, record))
	case hasOthers:
		return b.stepsIn(acts, run, record, ownAmong(acts, record))
	}
	return b.stepsIn(acts, run, record, func(*trace.Act) bool { return true })
}

// ownAmong returns a test for the acts that have a word of a record, and for the reads without any such word right before them, such as that of a rate.
func ownAmong(acts []trace.Act, record int) func(*trace.Act) bool {
	isOwn, isBeforeOwn := map[*trace.Act]bool{}, map[int]bool{}
	for n := range slices.Backward(acts) {
		if a := &acts[n]; a.Kind == trace.Called && !a.Writes && len(a.Inputs)+len(a.Shared) == 0 {
			isOwn[a] = isBeforeOwn[a.Instance]
		} else if a.Kind == trace.Called || a.Kind == trace.Written {
			isOwn[a] = slices.Contains(a.Inputs, record)
			isBeforeOwn[a.Instance] = isOwn[a]
		}
	}
	return func(a *trace.Act) bool { return isOwn[a] }
}

// stepsIn returns the steps of the chosen acts, and the commits of their transactions, one process after the other. A step is aimed at the
// record if all chosen acts of its shape have a word of that.
func (b *Baseline) stepsIn(acts []trace.Act, run string, record int, isChosen func(*trace.Act) bool) (steps []cell.Step) {
	seen, lacksWord, open := map[string]int{}, map[string]bool{}, map[[2]string]cell.Step{}
	for n := range acts {
		a, conn := &acts[n], [2]string{acts[n].Dependency, acts[n].Conn}
		s, ok := b.stepOf(a, run)
		last, isOpen := open[conn]
		if !s.InTxn {
			delete(open, conn)
		}
		switch {
		case ok && isChosen(a):
			lacksWord[s.Key()] = lacksWord[s.Key()] || !slices.Contains(a.Inputs, record)
		case ok && isOpen && a.Txn == trace.Commits:
			s.EndOf = last.Shape
			lacksWord[s.Key()] = lacksWord[last.Key()]
		default:
			continue
		}
		if s.InTxn {
			open[conn] = s
		}
		seen[s.Key()]++
		s.Nth = seen[s.Key()]
		if s.Nth == 1 || s.Topic == "" && s.EndOf == "" && s.Nth <= dependency.MaxPointsOfShape {
			steps = append(steps, s)
		}
	}
	slices.SortStableFunc(steps, func(x, y cell.Step) int { return x.Instance - y.Instance })
	numbers := map[string]int{}
	for i, s := range steps {
		numbers[s.Dependency]++
		steps[i].Number = numbers[s.Dependency]
		if !lacksWord[s.Key()] {
			steps[i].Of = record + 1
		}
	}
	return slices.DeleteFunc(steps, func(s cell.Step) bool { return s.Number > dependency.MaxPoints })
}

// markSteps marks the steps of a kind that the usual cells already hit, so that the kind gets no second cell there.
func (b *Baseline) markSteps(kind int) {
	steps := b.Profile.Kinds[kind].Steps
	for i, s := range steps {
		if s.Topic != "" {
			steps[i].HasCells = b.isFirstIn(s.Topic, kind)
			continue
		}
		c := b.Profile.CallsTo(s.Dependency)
		steps[i].HasCells = b.KindOf(c.Record) == kind && slices.ContainsFunc(c.Points, func(p dependency.Point) bool {
			isSameCall, areBothCommits := p.Shape == s.Shape, s.EndOf != "" && p.Writes && !p.InTxn
			return p.Instance == s.Instance && (isSameCall || areBothCommits)
		})
	}
}

// isFirstIn reports whether the first Produce to a topic is for a kind, whichever partition the program reads first.
func (b *Baseline) isFirstIn(topic string, kind int) bool {
	seen := map[trace.Partition]bool{}
	for i, at := range b.UsualFed {
		own := b.KindOf(i)
		if own < 0 || seen[at.Partition] || !slices.ContainsFunc(b.Profile.Kinds[own].Steps, func(s cell.Step) bool { return s.Topic == topic }) {
			continue
		}
		if own != kind {
			return false
		}
		seen[at.Partition] = true
	}
	return slices.Index(b.Profile.Outputs, topic) < cell.MaxOwnCells
}

// commonWrites returns each write that both runs make between their first input and their first stop, apart from commits.
func (b *Baseline) commonWrites(x, y *recording.Recording) []cell.Step {
	writesIn := func(r *recording.Recording) (all []cell.Step, keys map[string]bool) {
		keys = map[string]bool{}
		for _, a := range atWork(r.Acts) {
			if s, ok := b.stepOf(&a, r.Name); ok && a.Writes && a.Txn != trace.Commits && a.Txn != trace.Aborts && !keys[s.Key()] {
				all, keys[s.Key()] = append(all, s), true
			}
		}
		return all, keys
	}
	all, _ := writesIn(x)
	_, inOther := writesIn(y)
	return slices.DeleteFunc(all, func(s cell.Step) bool { return !inOther[s.Key()] })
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

// otherWrites returns the steps of the calls that write without faults, and that no chosen record has made. If some kinds are left out, those may be theirs.
func (b *Baseline) otherWrites() []cell.Step {
	open := map[string]bool{}
	for _, s := range b.Profile.Writes {
		isPoint := func(p dependency.Point) bool { return p.Shape == s.Shape && p.Instance == s.Instance }
		open[s.Key()] = s.Topic == "" && !slices.ContainsFunc(b.Profile.CallsTo(s.Dependency).Points, isPoint)
	}
	for _, k := range b.Profile.Kinds {
		if k.IsLeftOut {
			return nil
		}
		for _, s := range k.Steps {
			delete(open, s.Key())
		}
	}
	return b.stepsIn(atWork(b.usualActs), b.Run, cell.AnyRecord, func(a *trace.Act) bool {
		s, _ := b.stepOf(a, b.Run)
		isOpen := open[s.Key()]
		delete(open, s.Key())
		return isOpen
	})
}

// completeKind marks the steps of a relay, and adds the sinks that the steps name.
func (b *Baseline) completeKind(k *cell.Kind) {
	polled := PolledTables(&recording.Survey{Tables: b.Survey.Tables, Calls: b.Profile.Calls})
	marksRow := func(s cell.Step) bool {
		return s.Writes && slices.ContainsFunc(polled, func(table string) bool { return s.Access().Uses(phrase.UserName(table)) })
	}
	stored := slices.IndexFunc(k.Steps, func(s cell.Step) bool { return s.Topic == "" && s.Writes })
	for i := stored + 1; stored >= 0 && i+1 < len(k.Steps); i++ {
		if k.Steps[i].Topic == "" || k.Steps[i+1].Topic != "" || !marksRow(k.Steps[i+1]) {
			continue
		}
		k.Steps[i].IsRelays, k.Steps[i+1].IsRelays = true, true
		for i++; k.Steps[i].InTxn && i+1 < len(k.Steps); i++ {
			k.Steps[i+1].IsRelays = true
		}
	}
	k.Sinks = slices.Clone(k.Sinks)
	for _, s := range k.Steps {
		if s.Topic != "" {
			k.Sinks = text.AppendNew(k.Sinks, s.Topic)
		}
		for _, sink := range b.Survey.WrittenTables {
			if s.Topic == "" && s.Writes && s.Access().WritesTo(phrase.UserName(sink)) {
				k.Sinks = text.AppendNew(k.Sinks, sink)
			}
		}
	}
	slices.Sort(k.Sinks)
}
