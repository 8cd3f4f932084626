package play

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says why a program fails without faults.

// awaitReady waits until the program reads its input for the first time. It calls beforeInput once the program has started.
// A program that has connected and does not read gets the first record, because it may poll the end offset until its topic has one.
func (p *Player) awaitReady(beforeInput func()) {
	s := p.Stage
	v, connected := p.awaitFirstRead()
	var idle time.Duration // that the program has waited for that record
	needsRecord := v.Connected && !v.Ready && s.Input.Fed() == 0
	if needsRecord {
		p.Rec.Ending, p.Rec.Detail, p.Rec.Failing = recording.Completed, "", nil // --timeout may have ended the wait
		p.clock.restart()
		beforeInput()
		s.Input.Feed(1)
		idle = time.Since(connected)
		v, _ = p.awaitFirstRead()
	}
	started, _, _ := s.Reader.Times()
	switch {
	case v.Ready && v.Connected && p.Rec.Ending != recording.TimedOut:
		p.meter.pace.Startup = time.Since(started)
		if needsRecord {
			p.meter.pace.Startup, p.meter.pace.NeedsRecord = max(time.Since(started)-idle, time.Since(s.Input.FedAt())), true
		} else {
			beforeInput()
		}
	case !p.Failed():
		s.Fail(p.notReady(s.Snapshot(), time.Since(started).Round(time.Second)))
	}
}

// awaitFirstRead waits for as long as the program does not read, and is busy or logs something new. It also returns when the program has connected.
func (p *Player) awaitFirstRead() (v *stage.Snapshot, connected time.Time) {
	s := p.Stage
	waited := time.Now() // when it last had a reason to wait
	connected = waited
	notInPart := waited // when it last has not read only a part of the chosen partitions
	v = p.Await(func(v *stage.Snapshot) bool {
		if !v.Connected {
			connected = time.Now()
		}
		if topic := p.partlyRead(v); topic == "" {
			notInPart = time.Now()
		} else if time.Since(notInPart) >= p.timeForAllPartitions(v) {
			s.Fail(errors.New("the program reads only one partition of " + phrase.TopicList([]string{topic})))
			return true
		}
		if p.Base.Pace.NeedsRecord && s.Input.Fed() == 0 { // an earlier run has shown that it would wait for ever
			return time.Since(connected) >= p.Spec.Timers.Quiet
		}
		busy, known := s.Reader.LastSign()
		if !known || v.Joining > 0 {
			waited = time.Now()
		}
		at := p.situation(pace.FirstRead, v)
		at.Start.SinceSign = min(time.Since(busy), time.Since(waited))
		return p.next(at) == pace.Done
	})
	p.hasEnded(recording.TimedOut) // the caller has a better error

	if !v.Ready && !p.Failed() { // on a busy machine, the snapshot that has ended the wait may be seconds old
		v = s.Snapshot()
	}
	return v, connected
}

// timeForAllPartitions returns how long a program may read only a part of its partitions. franz-go sends its first Fetch as soon as it has
// the offset of one partition, and asks for the others only when that Fetch has ended.
func (p *Player) timeForAllPartitions(v *stage.Snapshot) time.Duration {
	return max(p.Spec.Timers.Lost, v.Current(trace.ReaderInstance).FetchWait+p.Spec.Timers.Flush)
}

// partlyRead returns an input topic with partitions of the sweep's choice, of which the program reads some but not all, or "".
func (p *Player) partlyRead(v *stage.Snapshot) string {
	isRead, isUnread := map[string]bool{}, map[string]bool{}
	for partition := range p.Stage.Input.Ends() {
		if _, ok := v.Current(trace.ReaderInstance).Positions[partition]; ok {
			isRead[partition.Topic] = true
		} else {
			isUnread[partition.Topic] = true
		}
	}
	for _, topic := range p.Stage.Kafka.ChosenTopics() {
		if isRead[topic] && isUnread[topic] {
			return naming.PlainName(topic, p.Rec.Name)
		}
	}
	return ""
}

// notReady says why the program does not read its input.
func (p *Player) notReady(v *stage.Snapshot, waited time.Duration) error {
	s := p.Stage
	if err := server.Of(p.broker).Backend.Unreachable(); err != nil {
		return err
	}
	if exits := p.exits[s.Reader]; exits > 0 && p.Rec.Restarts > 0 && p.Rec.ExitCode == 0 { // waited is only the age of the last process
		return s.Commands.Errorf("the program has exited %s with code 0 before it read its input; let it wait longer for a record, and check that it subscribes to the topic of --input%s; %s",
			text.Plural(exits, "time"), topicHint(&v.State), phrase.See("it-does-not-read-its-input"))
	}
	if !v.Connected {
		p.meter.sample(s)
		s.CheckBypass(p.meter.otherServers())
		remedies := []string{"if it only needs longer, set --timeout"}
		if hint := topicHint(&v.State); hint != "" { // a process that has exited is no longer connected
			remedies = append(remedies, "a process may have exited"+hint)
		}
		return p.notConnected(fmt.Sprintf("the program has not connected within %s", waited), remedies...)
	}
	var others []string
	positions := v.Current(1).Positions
	missing, isMissing := firstUnread(s.Input.Ends(), positions)
	if !isMissing { // it has become ready since the wait ended
		return s.Commands.Errorf("the program was ready only after %s; if it needs that long, raise --timeout", waited)
	}
	for partition := range positions {
		if !s.Input.IsInput(partition.Topic) {
			others = text.AppendNew(others, phrase.Quote(partition.Topic))
		}
	}
	hint := "does it subscribe to the topic of --input?"
	if slices.Sort(others); len(others) > 0 {
		hint = "it reads " + strings.Join(others, ", ")
	}
	return s.Commands.Errorf("the program has connected, but has not fetched from partition %s within %s; %s%s; %s",
		missing, waited, hint, topicHint(&v.State), phrase.See("it-does-not-read-its-input"))
}

// topicHint returns a clause to append to an error if the program has asked for topics that do not exist, or "".
func topicHint(state *trace.State) string {
	missing := slices.Sorted(maps.Keys(state.Unknown))
	if len(missing) == 0 {
		return ""
	}
	return "; it asks for " + phrase.TopicList(missing) + ", which --topic creates"
}

// firstUnread returns the first partition of the input that has no position, and reports whether there is one.
func firstUnread(input map[trace.Partition]int64, positions map[trace.Partition]trace.Position) (first string, found bool) {
	for partition := range input {
		if _, isRead := positions[partition]; !isRead && (!found || partition.String() < first) {
			first, found = partition.String(), true
		}
	}
	return first, found
}

// notConnected returns the error for a program that has not found the broker, with the address that it uses instead.
func (p *Player) notConnected(what string, more ...string) error {
	output := p.Stage.Commands.Output()
	p.Spec.Brokers.Identify(p.Stage.Context(), p.meter.peers)
	named := otherserver.NamedBroker(output, slices.Concat(p.Stage.Kafka.Server.Listeners()...))
	return notConnected(what+wrongBroker(p.meter.otherServers(), p.Spec.Brokers.Has, named), output, more...)
}

// wrongBroker returns a clause with the broker that a program looks for, or "". Most of its other servers are databases, so only
// one that responds as Kafka counts. named is the address in its output.
func wrongBroker(otherServers []string, isBroker func(string) bool, named string) string {
	brokers := slices.DeleteFunc(slices.Clone(otherServers), func(name string) bool { return !isBroker(name) })
	if len(brokers) > 0 {
		return ", and tries " + strings.Join(brokers, ", ") + " instead"
	}
	if named != "" {
		return ", and its output names " + named
	}
	return ""
}

// notConnected returns the error for a program that has not found the broker, with the remedies.
func notConnected(what, output string, more ...string) error {
	remedies := slices.Concat([]string{
		"if it reads another variable, use --env 'NAME={brokers}'",
		"if it takes an argument or a config file, put {brokers} there; --template FILE copies the file to {dir}",
		"if the address is in its code, use --listen 127.0.0.1:9092",
	}, more, []string{phrase.See("it-does-not-connect")})
	message := what + "; does it read KAFKA_BOOTSTRAP_SERVERS?\n" + phrase.Indent(strings.Join(remedies, "\n"))
	if strings.TrimSpace(output) != "" {
		message += "\nits output"
	}
	return phrase.WithOutput(message, output)
}

// FailureOf returns why a service has failed without faults, or nil. A program that has exited with 0 has not failed, unless the user
// has said that it is a service.
func FailureOf(s *spec.Spec, r *recording.Recording) error {
	fail := func(format string, args ...any) error {
		return phrase.WithOutput(fmt.Sprintf(format, args...), r.Output)
	}
	switch {
	case r.Ending == recording.Exited && r.ExitCode != 0:
		return fmt.Errorf("%w\n%s", fail("even without faults the program ended with exit code %d%s", r.ExitCode, topicHint(&r.Trace)), phrase.See("it-exits"))
	case r.Ending == recording.Exited && s.Service:
		return notConnected("the program ended before it had connected"+wrongBroker(nil, nil, otherserver.NamedBroker(r.Output, nil)), r.Output)
	case r.Ending == recording.Crashing:
		return fail("even without faults the program exits again and again, last with exit code %d%s; %s", r.ExitCode, topicHint(&r.Trace), phrase.See("it-exits"))
	case r.Ending == recording.TimedOut:
		return neverDone{fail("even without faults the program was not done within --timeout %s; %s; %s", (&baseline.Baseline{Spec: s, Program: spec.Service}).Timeout(), r.Detail, phrase.See("it-is-never-done"))}
	}
	return nil
}
