package histories

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// A partition must be linearizable: there must be an order of all appends and reads in which a
// log without concurrency would have returned the same. Operations that did not overlap must
// keep their order in time. An append whose response was lost may take effect at any later
// time, or never.
//
// The state of the model is the log: two bytes for each record, the number of its batch.

// maxObservations keeps histories short enough for the checker.
const maxObservations = 25

// checkTimeout is the limit for one history. Nearly all take less than a millisecond.
const checkTimeout = 5 * time.Second

// An operation has no result until it ends. Its result stays unknown if the response is
// lost.
type operation struct {
	call, returned int64
	input          operationInput
	result         operationResult
}

// An operationInput is the batch to append. Without records it is a request for the end of
// the log, or a Fetch.
type operationInput struct {
	number  int
	records int
	from    int64
}

// An operationResult is what the broker returned.
type operationResult struct {
	known   bool
	offset  int64   // the base offset of an append, else the end of the log
	log     *string // the records of a Fetch
	offsets []int64 // possible offsets of an append without a response, nil for any
}

// matchesLog reports whether a Fetch may return this. It may end before the log does, but
// it must return something if there is something.
func (o operationResult) matchesLog(log string) bool {
	return o.log == nil || strings.HasPrefix(log, *o.log) && (*o.log != "" || log == "")
}

// matchesOffset reports whether the append may have this offset.
func (o operationResult) matchesOffset(offset int64) bool {
	if o.known {
		return o.offset == offset
	}
	return o.offsets == nil || slices.Contains(o.offsets, offset)
}

func modelLog(number, records int) string {
	return strings.Repeat(string([]byte{byte(number >> 8), byte(number)}), records)
}

// beginOperation adds an operation. The batch is nil for reads.
func (h *history) beginOperation(batch *sentBatch) *operation {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock++
	op := &operation{call: h.clock, returned: math.MaxInt64}
	if batch != nil {
		op.input = operationInput{number: batch.number, records: len(batch.records)}
	}
	h.ops = append(h.ops, op)
	return op
}

// endOperation stores the offset of an append, or the end of the log.
func (h *history) endOperation(op *operation, offset int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock++
	op.returned, op.result = h.clock, operationResult{known: true, offset: offset}
}

// numberOf returns the number of a batch, or 0 if nobody sent it.
func (h *history) numberOf(b storedBatch) int {
	if s := h.find(b.content()); s != nil {
		return s.number
	}
	return 0
}

// endFetch stores the result of a Fetch.
func (h *history) endFetch(op *operation, from, end int64, batches []storedBatch) {
	var log strings.Builder
	for _, b := range batches {
		log.WriteString(modelLog(h.numberOf(b), int(b.header().NumRecords)))
	}
	given := log.String()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock++
	op.input.from = from
	op.returned, op.result = h.clock, operationResult{known: true, offset: end, log: &given}
}

// logModel is a log without concurrency.
var logModel = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		log, in, out := state.(string), input.(operationInput), output.(operationResult)
		end := int64(len(log) / 2)
		if in.records > 0 {
			return out.matchesOffset(end), log + modelLog(in.number, in.records)
		}
		return !out.known || out.offset == end && out.matchesLog(log[2*min(in.from, end):]) && in.from <= end, log
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v -> %+v", input, output) },
}

// checkLinearizable runs the checker. It ignores reads without a response.
func checkLinearizable(ops []*operation) porcupine.CheckResult {
	var all []porcupine.Operation
	for _, op := range ops {
		if op.input.records > 0 || op.result.known {
			all = append(all, porcupine.Operation{Input: op.input, Call: op.call, Output: op.result, Return: op.returned})
		}
	}
	return porcupine.CheckOperationsTimeout(logModel, all, checkTimeout)
}

// resolveLostResponses uses the final log to find the possible offsets of each append whose
// response was lost. It removes those that were not stored. If the log has fewer copies of a batch
// than it has lost appends, the earliest appends are kept.
func resolveLostResponses(ops []*operation, batches []storedBatch, number func(storedBatch) int) (left []*operation) {
	offsets := map[int][]int64{}
	for _, b := range batches {
		offsets[number(b)] = append(offsets[number(b)], b.base)
	}
	for _, op := range ops {
		if op.result.known {
			offsets[op.input.number] = slices.DeleteFunc(offsets[op.input.number], func(base int64) bool { return op.input.records > 0 && base == op.result.offset })
		}
	}
	used := map[int]int{}
	for _, op := range ops {
		n := op.input.number
		if op.input.records == 0 || op.result.known {
			left = append(left, op)
		} else if used[n] < len(offsets[n]) {
			used[n]++
			op.result.offsets = offsets[n]
			left = append(left, op)
		}
	}
	return left
}

// generateLinearizabilityPlan returns a plan with one partition and few operations.
func generateLinearizabilityPlan(seed uint64) plan {
	p := plan{seed: seed, partitions: 1, linearizability: true}
	r := p.generator("plan")
	p.faultTime = 3 * time.Second
	p.consumers = r.IntN(2)
	for i := range 2 + r.IntN(3) {
		c := generateProducer(r, i, kind(pick(r, 2, 2)))
		c.records, c.batch = 3+r.IntN(12), 1+r.IntN(3)
		p.producers = append(p.producers, c)
	}
	for range r.IntN(4) {
		p.rules = append(p.rules, generateRuleWithCodes(r, 1, retriableCodes))
	}
	p.brokers, p.outages = generateOutages(p.generator("brokers"))
	return p
}

// runLinearizability runs a history, and checks its operations together with a final read
// of the whole log.
func runLinearizability(t *testing.T, p plan, bug seededBug) (problems []string) {
	w := runHistory(t, p, bug)
	v := w.finalLogs[0]
	w.history.endFetch(w.history.beginOperation(nil), 0, v.end, v.batches)
	ops := resolveLostResponses(w.history.ops, v.batches, w.history.numberOf)
	if got := checkLinearizable(ops); got != porcupine.Ok {
		return []string{fmt.Sprintf("linearizability of %d operations: %s", len(ops), got)}
	}
	return nil
}

func TestLinearizability(t *testing.T) {
	forEachSeed(t, func(t *testing.T, seed uint64) ([]string, string) {
		p := generateLinearizabilityPlan(seed)
		return runLinearizability(t, p, noBug), p.String()
	})
}

// TestLinearizabilityChecker uses small histories whose result is known.
func TestLinearizabilityChecker(t *testing.T) {
	offset := func(n int64) operationResult { return operationResult{known: true, offset: n} }
	a, b := operationInput{number: 1, records: 1}, operationInput{number: 2, records: 2}
	fetched := func(end int64, log string) operationResult {
		return operationResult{known: true, offset: end, log: &log}
	}
	for _, c := range []struct {
		name string
		ops  []*operation
		want bool
	}{
		{"nothing", nil, true},
		{"one after the other", []*operation{{1, 2, a, offset(0)}, {3, 4, b, offset(1)}, {5, 6, operationInput{}, offset(3)}}, true},
		{"the later one has the lower offset", []*operation{{1, 2, a, offset(2)}, {3, 4, b, offset(0)}}, false},
		{"at the same time in either order", []*operation{{1, 4, a, offset(2)}, {2, 3, b, offset(0)}}, true},
		{"two with the same offset", []*operation{{1, 4, a, offset(0)}, {2, 3, b, offset(0)}}, false},
		{"old end", []*operation{{1, 2, a, offset(0)}, {3, 4, operationInput{}, offset(0)}}, false},
		{"end read at the same time", []*operation{{1, 4, a, offset(0)}, {2, 3, operationInput{}, offset(0)}}, true},
		{"lost response, not stored", []*operation{{1, math.MaxInt64, a, operationResult{}}, {2, 3, operationInput{}, offset(0)}}, true},
		{"lost response, stored later", []*operation{{1, math.MaxInt64, a, operationResult{}}, {2, 3, operationInput{}, offset(0)}, {4, 5, operationInput{}, offset(1)}}, true},
		{"lost response, stored twice", []*operation{{1, math.MaxInt64, a, operationResult{}}, {2, 3, operationInput{}, offset(2)}}, false},
		{"Fetch returns an acknowledged batch", []*operation{{1, 2, a, offset(0)}, {3, 4, operationInput{}, fetched(1, modelLog(1, 1))}}, true},
		{"Fetch returns a part", []*operation{{1, 2, a, offset(0)}, {3, 4, b, offset(1)}, {5, 6, operationInput{}, fetched(3, modelLog(1, 1))}}, true},
		{"Fetch returns nothing although there is a batch", []*operation{{1, 2, a, offset(0)}, {3, 4, b, offset(1)}, {5, 6, operationInput{from: 1}, fetched(3, "")}}, false},
		{"Fetch continues at the next offset", []*operation{{1, 2, a, offset(0)}, {3, 4, b, offset(1)}, {5, 6, operationInput{from: 1}, fetched(3, modelLog(2, 2))}}, true},
		{"Fetch returns another batch", []*operation{{1, 2, a, offset(0)}, {3, 4, operationInput{}, fetched(1, modelLog(2, 1))}}, false},
	} {
		if got := checkLinearizable(c.ops); (got == porcupine.Ok) != c.want {
			t.Errorf("%s: the checker returned %s", c.name, got)
		}
	}
}
