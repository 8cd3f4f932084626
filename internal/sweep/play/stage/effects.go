package stage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Effects are outputs outside Kafka.
type Effects struct {
	Outputs compare.Run
	Tables  map[string][]compare.Column // by sink

	LacksUnnamed bool // some unnamed outputs could not be read
}

// takeApart moves some sinks to other Effects.
func (e *Effects) takeApart(isApart func(sink string) bool) Effects {
	apart := Effects{Outputs: compare.Run{}, Tables: map[string][]compare.Column{}, LacksUnnamed: e.LacksUnnamed}
	for sink, records := range e.Outputs {
		if !isApart(sink) {
			continue
		}
		apart.Outputs[sink] = records
		if columns, isTable := e.Tables[sink]; isTable {
			apart.Tables[sink] = columns
		}
		delete(e.Outputs, sink)
		delete(e.Tables, sink)
	}
	return apart
}

// A source has effects: the user's command, or a dependency.
type source struct {
	read func(context.Context) (Effects, error)
	// isUnchanged reports whether nothing has happened since it was last called. It may be nil.
	isUnchanged func() bool

	last  Effects // of the last read that succeeded
	apart Effects // the same, see Config.IsApart
	err   error   // of the last read
}

func (r *Reader) watch(p *Proxy) {
	if p.Name() == spec.RegistryVariable {
		return
	}
	calls := -1
	r.sources = append(r.sources, &source{
		read: p.read,
		isUnchanged: func() bool {
			before := calls
			calls = p.Calls.Activity().Changes
			return calls == before
		},
	})
}

// HasEffects reports whether there is anything to poll.
func (r *Reader) HasEffects() bool { return len(r.sources) > 0 }

// Polled returns when the last poll began.
func (r *Reader) Polled() time.Time { return r.polled }

// Unreadable returns the error of the last poll. While the program starts, there may be no table yet.
func (r *Reader) Unreadable() (err error) {
	for _, s := range r.sources {
		err = errors.Join(err, s.err)
	}
	return err
}

// Tables returns the columns of the tables of the last poll.
func (r *Reader) Tables() map[string][]compare.Column {
	all := map[string][]compare.Column{}
	for _, s := range r.sources {
		maps.Copy(all, s.last.Tables)
	}
	return all
}

// Apart returns the effects of the last poll that Look and Tables leave out. It returns none if some could not be read.
func (r *Reader) Apart() Effects {
	all := Effects{Outputs: compare.Run{}, Tables: map[string][]compare.Column{}}
	for _, s := range r.sources {
		if s.apart.LacksUnnamed {
			return Effects{}
		}
		maps.Copy(all.Tables, s.apart.Tables)
		for sink, records := range s.apart.Outputs {
			all.Outputs[sink] = slices.Concat(all.Outputs[sink], records) // several servers may have one route
		}
	}
	return all
}

// Rows returns those of a table at the last poll.
func (r *Reader) Rows(sink string) (rows []compare.Record) {
	for _, s := range r.sources {
		rows = append(rows, s.last.Outputs[sink]...)
	}
	return rows
}

// Poll reads the effects that may have changed.
func (r *Reader) Poll() { r.poll(commandTimeout, false) }

// Peek reads all effects of a paused program, and reports whether that worked. The program may hold a lock.
func (r *Reader) Peek() bool {
	r.poll(peekTimeout, true)
	return r.Unreadable() == nil
}

const peekTimeout = 2 * time.Second

// PollLast reads all effects after the program has ended. Now that has to succeed.
func (r *Reader) PollLast() {
	if r.poll(commandTimeout, true); r.Unreadable() != nil {
		r.status.Sleep(readPause) // a database may still be locked
		r.poll(commandTimeout, true)
		r.status.Fail(r.Unreadable())
	}
}

// A fatalError is an error of a source that waiting does not cure.
type fatalError struct{ error }

func (r *Reader) poll(timeout time.Duration, all bool) {
	r.polled = time.Now()
	for _, s := range r.sources {
		if unchanged := s.isUnchanged != nil && s.isUnchanged(); r.status.Err() != nil || unchanged && s.err == nil && !all {
			continue
		}
		ctx, cancel := context.WithTimeout(r.status.Context(), timeout)
		e, err := s.read(ctx)
		r.status.Fail(r.status.Context().Err())
		if _, isFatal := errors.AsType[fatalError](err); isFatal || ctx.Err() != nil && timeout != peekTimeout {
			r.status.Fail(err)
		}
		cancel()
		if s.err = err; err == nil {
			s.apart = e.takeApart(r.config.IsApart)
			r.config.Background.RemoveFrom(e.Outputs)
			r.noteChanges(s.last.Outputs, e.Outputs)
			s.last = e
		}
	}
}

// noteChanges compares only the numbers of records, except for an aggregate, because lines may have the time of the query, or another order.
func (r *Reader) noteChanges(before, now compare.Run) {
	for sink, records := range now {
		if r.config.IsUnnamed(sink) {
			continue // a timer may write it, and the calls that name a new record count as work anyway
		}
		kind, name := compare.SplitSink(sink)
		isAggregate := slices.Contains(r.config.Aggregates, name)
		if len(records) == len(before[sink]) && (!isAggregate || slices.Equal(sortedValues(records), sortedValues(before[sink]))) {
			continue
		}
		if r.changed = time.Now(); kind == compare.EffectsSink {
			r.kafka.Trace.Note(trace.Event{Kind: trace.Effects, Text: "--effects prints " + text.Plural(len(records), "line")})
		}
	}
}

func sortedValues(records []compare.Record) (values []string) {
	for _, r := range records {
		values = append(values, string(r.Value))
	}
	slices.Sort(values)
	return values
}

// maxEffects is how much the command Effects may print, in bytes.
const maxEffects = 256 << 20

// readEffects runs the command Effects.
func (c *Commands) readEffects(ctx context.Context) (Effects, error) {
	limited, exceeded := context.WithCancel(ctx)
	defer exceeded()
	stdout, stderr := &limitedBuffer{limit: maxEffects, exceeded: exceeded}, &process.Tail{}
	cmd := c.confined(c.config.Effects)
	cmd.Stdout, cmd.Stderr = stdout, stderr
	switch code, err := c.machine.Run(limited, cmd); {
	case err != nil:
		return Effects{}, err
	case len(stdout.data) > maxEffects:
		return Effects{}, fatalError{fmt.Errorf("--effects printed more than %d MiB", maxEffects>>20)}
	case ctx.Err() != nil:
		return Effects{}, fmt.Errorf("--effects did not end within %s", commandTimeout)
	case code != 0:
		err = phrase.WithOutput(fmt.Sprintf("--effects ended with exit code %d", code), stderr.String())
		if code == process.ExitNotFound || code == process.ExitNotExecutable {
			err = fatalError{err}
		}
		return Effects{}, err
	}
	output, err := text.Normalize(stdout.data)
	if err != nil {
		return Effects{}, fatalError{fmt.Errorf("the output of --effects: %w", err)}
	}
	var lines []compare.Record
	for line := range strings.Lines(output) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, compare.Record{Value: []byte(line)})
		}
	}
	return Effects{Outputs: compare.Run{compare.Effects: lines}}, nil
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
