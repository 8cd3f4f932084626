package sweep

import (
	"bytes"
	"slices"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// These faults put one more record among the input. A program may stop at it, but must not skip others.
var (
	tombstoneFault = badInputFault("tombstone", nil)
	garbageFault   = badInputFault(faultGarbage, garbage)
)

const faultGarbage = "garbage"

// No format reads garbage: it is not UTF-8, has no magic byte of a schema registry, and begins with an invalid tag or length.
var garbage = append(bytes.Repeat([]byte{0xff}, 11), 0, 0xc1)

var badRecords = map[string]string{"tombstone": "a record without a value", faultGarbage: "a record that cannot be read"}

func badInputFault(name string, value []byte) *Fault {
	what := badRecords[name]
	return &Fault{
		Name: name, Moment: "the input had " + what, Tried: "bad input", Trouble: troubleInput,
		Goal: pace.PastBadRecord, Compare: lostByWords, Slow: true, Gentle: always, Breaks: losses,
		AtRequest: &AtRequest{Moment: theProcess + " got " + what, Cells: badRecordCells(name), Before: func(q *requester) { q.injectBad(value) }},
		Cells: func(l *Load) ([]Trial, []Untried) {
			switch {
			case l.Records == 0:
				return nil, untried("bad input", noInput, "")
			case l.HasTotals:
				return nil, untried("bad input", "an aggregate or a count may change with one more record", "")
			case !l.HasWords:
				return nil, untried("bad input", noWords, "")
			}
			return scripted("input", before, name), nil
		},
		Script: func(p *player) {
			// The second record with an effect follows it, in the same batch as the first if they share their partition.
			next := p.base.Effective[min(1, len(p.base.Effective)-1)]
			p.begin()
			p.stage.Input.FeedAround(p.spec.badRecord(next, value), next, name, what)
			p.reach()
			p.finish()
		},
		Cause: func(e *evidence) *cause {
			if e.commit == nil || e.commitsEarly() || e.rec.life(e.commit.Life).End == stage.Exited {
				return nil
			}
			return &cause{
				text:   e.missing() + ", and committed together with a bad record",
				advice: "handle the error of each record on its own: skip the bad one or send it to a dead letter topic, and go on with the rest of the batch",
			}
		},
	}
}

// lostByWords returns the named records that are missing. The bad record may have outputs of its own.
func lostByWords(b *Baseline, outputs compare.Run) (lost []compare.Finding) {
	for _, f := range b.Words.Compare(outputs) {
		if f.Records = len(f.Subjects); (f.Kind == compare.Lost || f.Kind == compare.Waiting) && f.Records > 0 {
			lost = append(lost, f)
		}
	}
	return lost
}

// badRecord returns a record that looks like an input record but for its value. It has a new key, and only the headers that all records of the
// topic share, because another one may be an id.
func (s *Spec) badRecord(like int, value []byte) compare.Record {
	in := s.input
	var ofTopic []compare.Record
	keys := make(map[string]bool)
	for i, other := range in.Records {
		if keys[string(other.Key)] = true; in.Index.Input(i).Topic == in.Index.Input(like).Topic {
			ofTopic = append(ofTopic, other)
		}
	}
	return lookalike(in.Records[like], ofTopic, value, func(key []byte) bool { return keys[string(key)] || in.Index.HasWord(string(key)) })
}

func lookalike(like compare.Record, ofTopic []compare.Record, value []byte, isTaken func(key []byte) bool) compare.Record {
	r := compare.Record{Key: newKey(like.Key, isTaken), Value: value, Headers: slices.Clone(like.Headers)}
	for _, other := range ofTopic {
		r.Headers = slices.DeleteFunc(r.Headers, func(h readback.Header) bool {
			return !slices.ContainsFunc(other.Headers, func(o readback.Header) bool { return o.Key == h.Key && bytes.Equal(o.Value, h.Value) })
		})
	}
	return r
}

// newKey changes the letters and digits of a key from its end, so that the key keeps its format. In a key without those, it changes the last byte.
func newKey(like []byte, isTaken func([]byte) bool) []byte {
	for i := range slices.Backward(like) {
		key := bytes.Clone(like)
		for _, alphabet := range []string{"9876543210", "abcdefghijklmnopqrstuvwxyz", "ABCDEFGHIJKLMNOPQRSTUVWXYZ"} {
			for j := 0; j < len(alphabet) && slices.Contains([]byte(alphabet), like[i]); j++ {
				if key[i] = alphabet[j]; !isTaken(key) {
					return key
				}
			}
		}
	}
	for b := byte(126); len(like) > 0 && b > 0; b-- {
		if key := append(bytes.Clone(like[:len(like)-1]), b); !isTaken(key) {
			return key
		}
	}
	return []byte("fencepost")
}
