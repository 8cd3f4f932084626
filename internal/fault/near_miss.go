package fault

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// maxMismatchValues is how many different values a mismatch remembers.
const maxMismatchValues = 16

// A mismatch counts the requests that a matcher rejected, and the values that they had. Requests that an earlier
// matcher rejected are not counted.
type mismatch struct {
	requests int
	values   []valueCount
	more     bool // there were more than maxMismatchValues values
}

// A valueCount counts the requests with a value.
type valueCount struct {
	value
	requests int
	last     int // activeRule.checked at the last of these requests
}

// recordMismatch counts a request that the matcher at this index rejected.
func (a *activeRule) recordMismatch(at int, targets []target) {
	m := &a.mismatches[at]
	m.requests++
	for i := range targets {
		if a.rule.firstMismatch(&targets[i]) == at {
			m.add(matchers[at].value(&targets[i]), matchers[at].merges, a.checked)
		}
	}
}

// add counts a value once for each request. If merge is set, all known values count as one
// range, from the lowest to the highest.
func (m *mismatch) add(v value, merge bool, request int) {
	v.name = clip(v.name)
	i := slices.IndexFunc(m.values, func(c valueCount) bool {
		return c.value == v || merge && !v.unknown && !c.unknown
	})
	if i < 0 {
		if len(m.values) == maxMismatchValues {
			m.more = true
			return
		}
		i = len(m.values)
		m.values = append(m.values, valueCount{value: v})
	}
	c := &m.values[i]
	c.numbers = Range{min(c.numbers.First, v.numbers.First), max(c.numbers.Last, v.numbers.Last)}
	if c.last != request {
		c.requests++
		c.last = request
	}
}

// clip shortens a client id to the longest topic name, so that the memory for mismatches
// is bounded.
func clip(name string) string {
	if len(name) <= maxTopicName {
		return name
	}
	return strings.ToValidUTF8(name[:maxTopicName], "") + "..."
}

// nearMiss explains why a rule has not fired. seen is the number of requests of its API since the rule was added.
// requests has the number of requests of each API so far.
func (a *activeRule) nearMiss(seen int, requests []uint64) string {
	api := a.rule.api()
	switch {
	case seen == 0 && a.rule.API == AllAPIs:
		return "saw no request"
	case seen == 0 && a.checked == 0:
		return "saw no " + api + " request" + a.otherRequests(requests)
	case a.checked == 0:
		return "saw " + countRequests(seen, api) + ", but another rule fired before the broker handled them"
	case a.noResponse > 0:
		return "matched " + countRequests(a.noResponse, api) + " without a response to change, because of acks=0 or an earlier drop"
	case a.matched == 0 && a.preempted > 0:
		return fmt.Sprintf("%d matched, but another rule fired first", a.preempted)
	case a.matched == 0 && a.noRecords > 0:
		return "matched " + countRequests(a.noRecords, api) + ", but none returned records"
	case a.matched == 0 && a.noAcknowledgement > 0:
		return "matched " + countRequests(a.noAcknowledgement, api) + ", but each had acks=0 or stored no new batch"
	case a.matched == 0:
		return a.mismatchText(max(seen, a.checked))
	}
	text := countRequests(a.matched, api) + " matched, "
	switch {
	case a.matched < a.rule.Nth:
		text += fmt.Sprintf("nth=%d was not reached", a.rule.Nth)
	case a.matched < a.rule.Every:
		text += fmt.Sprintf("every=%d was not reached", a.rule.Every)
	default:
		text += "chance=" + writeChance(&a.rule) + " did not select any"
	}
	if a.preempted > 0 {
		text += fmt.Sprintf(" (%d more matched, but another rule fired first)", a.preempted)
	}
	return text
}

// otherRequests lists the requests of other APIs, the most frequent first.
func (a *activeRule) otherRequests(requests []uint64) string {
	type count struct {
		name string
		n    uint64
	}
	var others []count
	for _, api := range wire.APIs() {
		if n := requests[api.Key] - a.requestsAtStart[api.Key]; n > 0 {
			others = append(others, count{api.SnakeName(), n})
		}
	}
	if len(others) == 0 {
		return ", nor any other"
	}
	slices.SortStableFunc(others, func(a, b count) int { return cmp.Compare(b.n, a.n) })
	words := make([]string, len(others))
	for i, c := range others {
		words[i] = fmt.Sprintf("%d %s", c.n, c.name)
	}
	return " (saw " + strings.Join(words, ", ") + ")"
}

// mismatchText explains why a rule has not fired. It counts the requests that each matcher
// let pass. At the first matcher that let none pass, it lists the values of the requests:
//
//	saw 18 produce requests, 15 to "orders", 0 with attempt 3: 15 with attempt 1
func (a *activeRule) mismatchText(seen int) string {
	text := "saw " + countRequests(seen, a.rule.api())
	left := a.checked
	if left < seen && a.rule.firesAt() == After {
		text += fmt.Sprintf(", %d handled", left)
	}
	last := a.lastMismatch()
	for i := range matchers[:last+1] {
		if matchers[i].isSet(&a.rule) {
			left -= a.mismatches[i].requests
			text += fmt.Sprintf(", %d %s", left, matchers[i].describeRule(&a.rule))
		}
	}
	m := &a.mismatches[last]
	slices.SortStableFunc(m.values, func(a, b valueCount) int {
		return cmp.Or(cmp.Compare(b.requests, a.requests), cmp.Compare(a.numbers.First, b.numbers.First), strings.Compare(a.name, b.name))
	})
	var values []string
	for _, c := range m.values {
		values = append(values, fmt.Sprintf("%d %s", c.requests, matchers[last].describeValue(a.rule.API, c.value)))
	}
	if m.more {
		values = append(values, "and others")
	}
	return text + ": " + strings.Join(values, ", ")
}

// lastMismatch returns the last matcher that any request reached.
func (a *activeRule) lastMismatch() int {
	last := 0
	for i := range a.mismatches {
		if a.mismatches[i].requests > 0 {
			last = i
		}
	}
	return last
}

// closestName returns the client or topic that was probably meant, such as topic=orders, or "".
func (a *activeRule) closestName() string {
	last := a.lastMismatch()
	m := &matchers[last]
	if m.names == nil {
		return ""
	}
	var seen []string
	for _, c := range a.mismatches[last].values {
		seen = append(seen, c.name)
	}
	for _, name := range m.names(&a.rule) {
		if closest := text.Suggest(name, seen); closest != "" && !strings.ContainsAny(name, "*?") {
			return m.key + "=" + quoteIfNeeded(closest)
		}
	}
	return ""
}

// countRequests returns text such as "1 fetch request" or "3 fetch requests".
func countRequests(n int, api string) string {
	if api == allAPIsWord {
		return text.Plural(n, "request", "requests")
	}
	if n == 1 {
		return "1 " + api + " request"
	}
	return fmt.Sprintf("%d %s requests", n, api)
}
