package sweep

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/recordfile"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/verdict/identity"
)

// A Program is what a sweep runs, and what the user has said about it.
type Program struct {
	Command []string
	Dir     string // in which the commands run; "" for the current directory
	Service bool   // it does not end by itself

	Inputs   []string // TOPIC=FILE
	InputKey string   // the JSON field that is the key of each input record

	// These are command lines for a shell.
	Setup   string // runs before each run
	Effects string // prints one line for each effect outside Kafka
	Disturb string // breaks a dependency for a moment

	Last              []string // TOPIC[=FIELD] of each aggregate
	AbortTransactions bool     // of a process that has ended
}

// Placeholders in commands. Only placeholderRun is replaced in the names of topics, too.
const (
	placeholderDir     = "{dir}"
	placeholderPort    = "{port}"
	placeholderBrokers = "{brokers}"
	placeholderRun     = "{run}"
)

// Managed reports whether anything but the command is set. Only then are placeholders replaced, because an ordinary
// command line may have braces.
func (p *Program) Managed() bool {
	return p.Service || len(p.Inputs) > 0 || p.Setup != "" || p.Effects != "" || p.Disturb != "" || len(p.Last) > 0
}

// NewRunName returns a name that no other run has. A real cluster keeps the topics and groups of earlier runs, so a program
// can make it a part of their names.
func NewRunName() string { return strings.ToLower(rand.Text()[:10]) }

// InRun returns a text with the name of a run in place of {run}.
func InRun(text, run string) string { return strings.ReplaceAll(text, placeholderRun, run) }

// maxInputs is the number of input files.
const maxInputs = 100

// readInput reads the input files. Their records alternate, so that each wave has some of each file.
func (p *Program) readInput() (input []compare.Input, notes []string, err error) {
	if len(p.Inputs) > maxInputs {
		return nil, nil, fmt.Errorf("%d input files: want at most %d", len(p.Inputs), maxInputs)
	}
	if p.InputKey != "" && len(p.Inputs) == 0 {
		return nil, nil, errors.New("--input-key needs --input")
	}
	type placed struct {
		compare.Input
		at float64 // the share of its topic's records that come before it
	}
	byTopic := make(map[string][]compare.Record)
	for _, spec := range p.Inputs {
		topic, name, _ := strings.Cut(spec, "=")
		if topic == "" || name == "" {
			return nil, nil, fmt.Errorf("invalid --input %q: want TOPIC=FILE, such as orders=orders.jsonl", spec)
		}
		file, err := recordfile.Read(name, p.InputKey)
		if err != nil {
			return nil, nil, fmt.Errorf("--input: %w", err)
		}
		if len(file.Records) == 0 {
			return nil, nil, fmt.Errorf("--input: %s has no records: want one value in each line", name)
		}
		if file.Note != "" {
			notes = append(notes, file.Note)
		}
		byTopic[topic] = append(byTopic[topic], file.Records...)
	}
	var all []placed
	for _, topic := range p.inputTopics() {
		for i, r := range byTopic[topic] {
			all = append(all, placed{compare.Input{Topic: topic, Record: r}, float64(i) / float64(len(byTopic[topic]))})
		}
	}
	slices.SortStableFunc(all, func(a, b placed) int { return cmp.Compare(a.at, b.at) })
	// The timestamps are the same in every run, so that records are in the same windows.
	start := time.Now().Truncate(time.Millisecond).Add(-time.Duration(len(all)) * time.Millisecond)
	for i, r := range all {
		if r.Timestamp.IsZero() {
			r.Timestamp = start.Add(time.Duration(i) * time.Millisecond)
		}
		input = append(input, r.Input)
	}
	return input, notes, nil
}

// inputTopics returns the topics of the input in the user's order, each once.
func (p *Program) inputTopics() (topics []string) {
	for _, spec := range p.Inputs {
		if topic, _, _ := strings.Cut(spec, "="); !slices.Contains(topics, topic) {
			topics = append(topics, topic)
		}
	}
	return topics
}

// effectsName is how a user names the lines of Program.Effects in place of a topic.
const effectsName = "effects"

func userName(sink string) string {
	if sink == compare.Effects {
		return effectsName
	}
	return sink
}

// aggregates returns the parts of Program.Last, by topic.
func (p *Program) aggregates() (map[string]compare.Part, error) {
	parts := make(map[string]compare.Part)
	for _, spec := range p.Last {
		topic, field, hasField := strings.Cut(spec, "=")
		id, err := identity.Value, error(nil)
		if hasField {
			id, err = identity.Parse("field=" + field)
		}
		if topic == "" || err != nil {
			return nil, fmt.Errorf("invalid --last %q: want TOPIC or TOPIC=FIELD, such as totals=sum", spec)
		}
		parts[topic] = partOf(id)
	}
	return parts, nil
}

func partOf(id identity.Identity) compare.Part {
	return func(r *compare.Record) ([]byte, bool) {
		headers := make([]identity.Header, len(r.Headers))
		for i, h := range r.Headers {
			headers[i] = identity.Header{Key: h.Key, Value: h.Value}
		}
		return id.Of(r.Key, r.Value, headers)
	}
}

// frameworkTopics match the topics that Kafka Streams, quixstreams, Connect, MirrorMaker and faust keep for themselves. Their
// records differ from run to run.
var frameworkTopics = []string{"*-changelog", "*-repartition", "changelog__*", "repartition__*", "connect-*", "mm2-*", "*-__assignor-*", "_*"}
