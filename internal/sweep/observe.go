package sweep

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kerr"
)

// errCompaction is why a run that reads its outputs back does not compact. The records that it removes would count as lost, and it would hide duplicates.
var errCompaction = errors.New("a sweep compares all records that the program writes")

// An observer is the part of a run that reads what the program has written.
type observer struct {
	effects        []compare.Record // of the last call of Effects that succeeded
	effectsErr     error            // of the last call
	effectsRead    time.Time        // when it began
	effectsChanged time.Time

	outputs  compare.Run // see look
	lookedAt time.Time
	findings []compare.Finding // of outputs, if there is a reference
	covered  bool              // without a reference: each input record has an output
}

// plainName returns the name of a topic with {run} in place of the name of the run.
func (r *run) plainName(topic string) string {
	return strings.ReplaceAll(topic, r.name, placeholderRun)
}

func (r *run) ignores(topic string) bool {
	patterns := r.Criteria().Ignore
	return verdict.Ignores(patterns, topic) || verdict.Ignores(patterns, r.plainName(topic))
}

// judges reports whether the records that the program writes to a topic are compared.
func (r *run) judges(topic string) bool {
	_, isInput := r.partitions[topic]
	_, isAggregate := r.aggregates[r.plainName(topic)]
	return !isInput && !r.ignores(topic) && (isAggregate || !verdict.Ignores(frameworkTopics, topic))
}

// look reads all outputs, and compares them if there is a reference.
func (r *run) look() {
	if r.err != nil {
		return
	}
	r.outputs, r.lookedAt = compare.Run{}, time.Now()
	for name, topic := range r.Trace.State().Topics {
		if topic.Starts != nil && r.judges(name) {
			r.outputs[r.plainName(name)] = r.read(name, topic.Starts)
		}
	}
	if r.Effects != "" {
		r.outputs[compare.Effects] = r.effects
	}
	switch {
	case r.reference == nil:
		r.covered = len(r.input.Trace(r.outputs).None) == 0
	case r.cell.Fault == faultAborted:
		r.findings = r.reference.CompareAborted(r.outputs, r.aborted)
	default:
		r.findings = r.reference.Compare(r.outputs)
	}
}

// lookLast is look after the program has ended. Now Effects has to succeed.
func (r *run) lookLast() {
	if r.readEffects(); r.effectsErr != nil && r.err == nil {
		r.sleep(r.Timers.Quiet) // a database may still be locked
		r.readEffects()
		r.fail(r.effectsErr)
	}
	r.look()
}

// read returns the committed records that the program has written to a topic. A real cluster may have others, too.
func (r *run) read(name string, starts map[int32]int64) (all []compare.Record) {
	topic := r.ReadBack(name, true)
	topic.Partitions, topic.Starts = slices.Sorted(maps.Keys(starts)), starts
	var err error
	for range readTries {
		all = all[:0]
		err = topic.Records(r.ctx, func(record *compare.Record) error {
			record.Key, record.Value = bytes.Clone(record.Key), bytes.Clone(record.Value)
			for i := range record.Headers {
				record.Headers[i].Value = bytes.Clone(record.Headers[i].Value)
			}
			all = append(all, *record)
			return nil
		})
		if err == nil || isDeleted(err) {
			return all
		}
		r.sleep(r.Timers.Quiet) // a broker may be down
	}
	r.fail(fmt.Errorf("topic %q: %w", name, err))
	return nil
}

// readTries is how often a topic is read before the run fails.
const readTries = 3

const (
	// effectsTimeout is how long Effects may take.
	effectsTimeout = 30 * time.Second
	// maxEffects is how much it may print, in bytes.
	maxEffects = 256 << 20
)

// readEffects runs Effects. While the program starts it may fail, because there is no table yet.
func (r *run) readEffects() {
	if r.Effects == "" || r.err != nil {
		return
	}
	r.effectsRead = time.Now()
	ctx, cancel := context.WithTimeout(r.ctx, effectsTimeout)
	defer cancel()
	stdout, stderr := &limitedBuffer{limit: maxEffects, exceeded: cancel}, &process.Tail{}
	c := r.command(process.Shell(r.Effects))
	c.Stdout, c.Stderr = stdout, stderr
	code, err := c.Run(ctx)
	r.fail(r.ctx.Err())
	switch r.effectsErr = err; {
	case err != nil:
	case len(stdout.data) > maxEffects:
		r.fail(fmt.Errorf("--effects printed more than %d MiB", maxEffects>>20))
	case ctx.Err() != nil:
		r.fail(fmt.Errorf("--effects did not end within %s", effectsTimeout))
	case code != 0:
		r.effectsErr = fmt.Errorf("--effects ended with exit code %d:\n%s", code, indent(lastLines(stderr.String())))
		if code == process.ExitNotFound || code == process.ExitNotExecutable {
			r.fail(r.effectsErr)
		}
	default:
		output, err := text.Normalize(stdout.data)
		if err != nil {
			r.fail(fmt.Errorf("the output of --effects: %w", err))
		}
		r.setEffects(output)
	}
}

func (r *run) setEffects(output string) {
	var lines []compare.Record
	for line := range strings.Lines(output) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, compare.Record{Value: []byte(line)})
		}
	}
	// Only the lines of an aggregate are compared, because others may have the time of the query, or another order.
	_, isAggregate := r.aggregates[effectsName]
	if len(lines) != len(r.effects) || isAggregate && !slices.Equal(sortedValues(lines), sortedValues(r.effects)) {
		r.effectsChanged = time.Now()
		r.note(trace.Effects, "", "--effects prints %s", text.Plural(len(lines), "line"))
	}
	r.effects = lines
}

func sortedValues(records []compare.Record) (values []string) {
	for _, r := range records {
		values = append(values, string(r.Value))
	}
	slices.Sort(values)
	return values
}

// A limitedBuffer stops growing when it has more than limit bytes.
type limitedBuffer struct {
	data     []byte
	limit    int
	exceeded func()
}

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if len(b.data) > b.limit {
		b.exceeded()
	} else {
		b.data = append(b.data, p...)
	}
	return len(p), nil
}

// hasOpenTransaction reports whether a transaction hides records that the program has written.
func (r *run) hasOpenTransaction(state *trace.State) bool {
	if len(state.Transactions) == 0 {
		return false
	}
	for name, topic := range state.Topics {
		for partition := range topic.Starts {
			_, stable, err := r.ReadBack(name, true).Bounds(r.ctx, partition)
			if _, end, endErr := r.ReadBack(name, false).Bounds(r.ctx, partition); err == nil && endErr == nil && stable < end && !r.ignores(name) {
				return true
			}
		}
	}
	return false
}

// isDeleted reports whether a topic cannot be read because the program has deleted it.
func isDeleted(err error) bool {
	e, ok := errors.AsType[*readback.Error](err)
	return ok && e.Code == kerr.UnknownTopicOrPartition.Code
}
