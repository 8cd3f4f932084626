// Package note has the notes of a report: their names, which --allow and --forbid take, and the texts that follow from a recording alone.
package note

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// The names of notes.
const (
	Unserved     = "unserved"
	UnknownTopic = "unknown-topic"
	EmptyTopic   = "empty-topic"
	Uncommitted  = "uncommitted"
	Blocked      = "blocked"
	Stale        = "stale"
	Teardown     = "teardown"
	Bypass       = "bypass"
	Outside      = "outside-clone"
	Refused      = "refused"
	NoRecord     = "no-record"
	Twice        = "twice"
	NewTopic     = "new-topic"
	Repeated     = "repeated"
	GivenUp      = "given-up"
	StillFailing = "still-failing"
	Idle         = "idle"
	FailingCall  = "failing-call"
	Doubled      = "doubled"
	Sigterm      = "sigterm"
	Rebalance    = "rebalance"
	Order        = "order"
	Registry     = "registry"
	NoCell       = "no-cell"    // it leaves the sweep undecided
	Uncompared   = "uncompared" // so does this

	Differs        = "differs"
	Background     = "background"
	Expired        = "expired"
	NoEffect       = "no-effect"
	NoConfirmation = "no-confirmation"
	SharedKey      = "shared-key"
	Resent         = "resent"
	TopicOrder     = "topic-order"
	Lease          = "lease"
	LowCommit      = "low-commit"

	OriginalChanged = "original-changed"
)

// IsAboutRealData reports whether a note says that the program reaches something outside the sweep, or has tried to.
func (n Note) IsAboutRealData() bool {
	return slices.Contains([]string{Bypass, Outside, OriginalChanged}, n.Name)
}

// Names lists the names of all notes.
var Names = []string{
	Unserved, UnknownTopic, EmptyTopic, Uncommitted, Blocked, Stale, Teardown, Bypass, Twice, NewTopic, NoCell, Uncompared,
	Repeated, GivenUp, StillFailing, Idle, FailingCall, Doubled, Registry, Outside,
	NoEffect, NoConfirmation, Differs, Background, Expired, NoRecord, Sigterm, Rebalance, Order,
	SharedKey, Resent, TopicOrder, Lease, Refused, LowCommit, OriginalChanged,
}

// WithoutFaults returns what the user should know about two runs without faults.
func WithoutFaults(program spec.ProgramKind, a, b *recording.Recording) (notes []Note) {
	add := func(name, format string, args ...any) {
		notes = text.AppendNew(notes, Note{Name: name, Text: fmt.Sprintf(format, args...)})
	}
	for _, sentence := range slices.Concat(a.Survey.Unserved, b.Survey.Unserved) {
		add(Unserved, "%s", sentence)
	}
	if topics := a.Survey.Unknown; len(topics) > 0 {
		add(UnknownTopic, "the program asks for %s, which %s with --topic", phrase.TopicList(topics), forCount(topics, "does not exist: create it", "do not exist: create them"))
	}
	if topics := a.Survey.Empty; len(topics) > 0 {
		add(EmptyTopic, "%s %s empty: does the input reach all of the program, or do outputs come late (--wait)?", phrase.TopicList(topics), forCount(topics, "stays", "stay"))
	}
	if behind := uncommitted(a); program.KeepsRunning() && behind != "" && uncommitted(b) != "" {
		add(Uncommitted, "even without faults the group has not committed the end of its input: %s; unless the program stores its position itself or waits for a full batch, each restart repeats work", behind)
	}
	if a.Survey.Replays || b.Survey.Replays {
		add(Uncommitted, "the program has no group, and reads its whole input again at each start")
	}
	for _, sentence := range slices.Concat(a.Bypasses, b.Bypasses) {
		add(Bypass, "%s", sentence)
	}
	return slices.Concat(notes, OfExpired(a), OfExpired(b), OfTeardown(a), OfTeardown(b), OfSharedKey(a), OfSharedKey(b))
}

// OfRegistry warns if the input has the ids of the run's own registry, and the program asks another one for their schemas.
func OfRegistry(s *spec.Spec) []Note {
	isReplaced := slices.ContainsFunc(s.DependencySpecs, func(d dependency.Spec) bool { return d.Name == spec.RegistryVariable })
	if !isReplaced || len(s.Framed) == 0 {
		return nil
	}
	return []Note{{Name: Registry, Text: fmt.Sprintf(
		"the input in %s has the schema ids of Fencepost's registry, but the program asks your registry, where these ids may mean other schemas: "+
			"leave out --dependency %s, or replace --schema with an export that has your ids",
		phrase.TopicList(s.Framed), spec.RegistryVariable)}}
}

// OfRepeat says that a topic gets an equal record again. isByClient says that the client's own retry has sent it.
func OfRepeat(topic string, isByClient bool) Note {
	why := "the program had sent it, but had not yet marked it as sent"
	if isByClient {
		why = "its producer has no idempotence, and resends it if the response is lost"
	}
	return Note{Name: Repeated, Text: fmt.Sprintf("after a fault, %s gets a record again, so its readers have to drop repeats: %s", phrase.PlaceName(topic), why)}
}

// OfNewSinks names the topics and tables that get records only with a fault, unless records were moved there.
func OfNewSinks(sinks []string, findings []compare.Finding) (notes []Note) {
	for _, sink := range sinks {
		switch {
		case slices.ContainsFunc(findings, func(f compare.Finding) bool { return f.Holder.Sink == sink }):
		case phrase.IsTopic(sink):
			notes = append(notes, Note{Name: NewTopic, Text: "topic " + phrase.Quote(sink) + " gets records only with a fault, so they are not compared"})
		default:
			notes = append(notes, OfSideSink(sink))
		}
	}
	return notes
}

// OfExpired names the topics in which retention takes records of a run as soon as they arrive.
func OfExpired(r *recording.Recording) (notes []Note) {
	for _, topic := range r.Expired {
		notes = append(notes, Note{Name: Expired, Text: "topic " + phrase.Quote(topic) + " gets records that are " + verdict.ExpiredText})
	}
	return notes
}

// OfTeardown returns the error of a run's Teardown, if it has one.
func OfTeardown(r *recording.Recording) []Note {
	if r.Teardown == "" {
		return nil
	}
	return []Note{{Name: Teardown, Text: strings.Join(strings.Fields(r.Teardown), " ")}}
}

// OfSharedKey says if calls for different records have counted as one.
func OfSharedKey(r *recording.Recording) []Note {
	k := r.SharedKey
	if k == nil {
		return nil
	}
	const format = "calls %s for different records have the same %s, such as %s, so only the first counts; give each record a key of its own, such as its id"
	return []Note{{Name: SharedKey, Text: fmt.Sprintf(format, phrase.Quote(k.Pattern), k.Header, phrase.Quote(k.Key))}}
}

// OfResent says what an event does that comes twice.
func OfResent(what string) Note {
	return Note{Name: Resent, Text: "an event that is sent again at a new offset " + what + ". An upstream that delivers at least once, such as an outbox relay, " +
		"does that after a crash: drop the copy by the id of the event, and store that id together with the work"}
}

// OfSecondEffect is OfResent for a copy that changes some sinks.
func OfSecondEffect(sinks []string) Note {
	return OfResent("has a second effect in " + phrase.PlaceList(sinks))
}

// OfTopicOrder says that the outputs depend on the order between the input topics.
func OfTopicOrder(topics []string) Note {
	return Note{Name: TopicOrder, Text: "the outputs seem to depend on the order in which " + phrase.TopicList(topics) + " are read, and Kafka keeps no order between topics: " +
		"keep a record until the one that it needs has come, or complete its output then"}
}

// OfExpiredKeys says that the sweep has ended a lease in Redis, which may hide what a program does that gives up later.
func OfExpiredKeys(r *recording.Recording) []Note {
	if !slices.ContainsFunc(r.Expiries, func(e recording.Expiry) bool { return e.Key != "" }) {
		return nil
	}
	return []Note{{Name: Lease, Text: "the program kept asking Redis for a key of a dead process, so the sweep let that key expire early; " +
		"if the program gives up before the key really expires, it must not commit the record"}}
}

// uncommitted describes the first partition whose end a group has not committed, or returns "".
func uncommitted(r *recording.Recording) string {
	ends := map[string]int{} // the last input record, by partition
	for i, at := range r.Fed {
		ends[at.Partition.String()] = i
	}
	for _, name := range slices.Sorted(maps.Keys(ends)) {
		at := r.Fed[ends[name]]
		if recording.ProgressOf(r).IsCommitted(ends[name]) || !r.Trace.UsesGroup() {
			continue
		}
		switch committed := r.Trace.Inputs[at.Partition].Committed; committed {
		case 0:
			return naming.PlainName(name, r.Name) + " has no commit"
		case at.Offset:
			return fmt.Sprintf("%s is committed at %d, the offset of its last record and not the next one", naming.PlainName(name, r.Name), committed)
		default:
			return fmt.Sprintf("%s is committed at %d of %d", naming.PlainName(name, r.Name), committed, at.Offset+1)
		}
	}
	return ""
}

// A Note is something that the user wants to know, and that may be on purpose.
type Note struct {
	Name      string `json:"name"` // for --allow and --forbid
	Text      string `json:"text"`
	Forbidden bool   `json:"forbidden,omitempty"` // it fails the sweep
	IsOpen    bool   `json:"undecided,omitempty"` // it leaves the sweep undecided

	IsExempt    bool   `json:"-"`                // --forbid NAME does not count it, because only a fault has shown it at which a program may give up
	ForbiddenBy string `json:"-"`                // the value of --forbid
	Dependency  string `json:"-"`                // that NoCell is about, or "" for the whole program
	Ignore      string `json:"ignore,omitempty"` // the value of --ignore that answers Uncompared
}

// IsBlock reports whether a note says that a bad record blocks its partition.
func (n Note) IsBlock() bool { return n.Name == Blocked }

// Flag returns the flag that has forbidden a note, or else the one to advise.
func (n Note) Flag() string { return "--forbid " + text.ShellWord(cmp.Or(n.ForbiddenBy, n.Name)) }

// OfUncompared says that no cell could show a wrong number in a field.
func OfUncompared(field string) Note {
	return Note{Name: Uncompared, Ignore: phrase.IgnorePattern(field), Text: "the sweep would not notice if the numbers in " + phrase.Quote(field) + " were doubled. " +
		"If they matter, make them the same in every run without faults, in rows with an id of the input. Otherwise use " + phrase.IgnoreFlag(field)}
}

// OfSideSink names a sink that gets more after a fault than without.
func OfSideSink(sink string) Note {
	return Note{Name: Differs, Text: phrase.PlaceName(sink) + " gets more after a fault than without, and is not compared"}
}

func forCount(items []string, one, several string) string {
	if len(items) == 1 {
		return one
	}
	return several
}
