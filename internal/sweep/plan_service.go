package sweep

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/fault"
)

// A serviceLoad is what a service does without faults.
type serviceLoad struct {
	Workload
	txnCommits      int      // TxnOffsetCommit requests
	acknowledges    int      // requests of a share consumer with acknowledgements
	inputs, outputs []string // topics
	records         int      // of the input
	hasGroup        bool
	disturbs        bool // there is a command that breaks a dependency
}

// killDelay keeps a Produce request in flight before the kill, so that a program that does not wait for the
// acknowledgement has the time to commit.
const killDelay = "delay 500ms, "

// maxOwnCells is the number of output topics that get cells of their own.
const maxOwnCells = 10

// topicCondition returns the condition of a fault rule for topics. It is "" if the rule would become too long.
func topicCondition(topics []string) string {
	list := strings.ReplaceAll(strings.Join(topics, ","), placeholderRun, "*")
	if list == "" || len(list) > fault.MaxRuleLength/2 {
		return ""
	}
	return " topic=" + list
}

// cells returns the cells of a service, also those that run only on request.
func (l *serviceLoad) cells() (cells []Cell) {
	produce := "produce" + topicCondition(l.outputs) + " attempt=1"
	add := func(api, phase, fault, action, target string, requests int) {
		for _, at := range positions(requests) {
			cells = append(cells, newCell(api, phase, fault, at.name, fmt.Sprintf("%s %s %s%s", action, phase, target, at.condition())))
		}
	}
	add("produce", before, faultKill, killDelay+"kill", produce, l.Produces)
	add("produce", after, faultKill, "kill", produce, l.Produces)
	commits := []struct {
		api      string
		requests int
	}{{"offset_commit", l.Commits}, {"txn_offset_commit", l.txnCommits}, {"end_txn", l.TxnEnds}, {"share_acknowledge", l.acknowledges}}
	for _, c := range commits {
		for _, phase := range phases {
			add(c.api, phase, faultKill, "kill", c.api, c.requests)
		}
	}
	if l.records > 0 && l.acknowledges == 0 { // not the first fetches, which are empty: the program has got records when it reads from a later offset
		add("fetch", after, faultKill, "kill", fmt.Sprintf("fetch%s offset=1..%d", topicCondition(l.inputs), l.records), 1)
	}
	for _, phase := range phases {
		add("share_acknowledge", phase, faultDisconnect, "disconnect", "share_acknowledge", l.acknowledges)
	}
	add("produce", before, faultFatal, fatal.produce, produce, l.Produces)
	if len(l.outputs) > 1 { // a program may wait for the result in one topic, and not in another
		for _, topic := range l.outputs[:min(len(l.outputs), maxOwnCells)] {
			target := " before produce" + topicCondition([]string{topic}) + " attempt=1"
			cells = append(cells, newCell("produce", before, faultKill, firstIn+topic, killDelay+"kill"+target),
				newCell("produce", before, faultFatal, firstIn+topic, fatal.produce+target))
		}
	}
	add("produce", after, faultDisconnect, disconnect.produce, produce, l.Produces)
	if l.Produces > 0 {
		cells = append(cells, newCell("produce", before, faultOutage, first, fmt.Sprintf(outageRule, topicCondition(l.outputs))))
	}
	if l.canLose() {
		add("produce", after, faultLose, loseAction, produce, 1)
	}
	for _, f := range l.clusterFaults() {
		add("produce", after, f.name, f.produce, produce, l.Produces)
		for _, c := range commits {
			if c.api != "share_acknowledge" || f.name != faultMove { // it has no coordinator, and its rules name no partitions
				add(c.api, after, f.name, f.coordinator, c.api, c.requests)
			}
		}
	}
	return append(cells, l.scriptedCells()...)
}

// scriptedCells returns the cells without a fault rule.
func (l *serviceLoad) scriptedCells() (cells []Cell) {
	add := func(possible bool, api, phase, fault string) {
		if possible {
			cells = append(cells, newCell(api, phase, fault, first, ""))
		}
	}
	add(l.records > 0 && l.hasGroup && l.acknowledges == 0 && !l.Upstream, "fetch", after, faultRebalance)
	add(l.records > 0, "fetch", after, faultSigterm)
	add(l.records == 0, "start", after, faultSigterm)
	add(l.records > 0, "start", before, faultBacklog)
	add(l.disturbs, "input", before, faultDisturb)
	add(l.records > 0, "input", before, faultAborted)
	return cells
}

// isOnRequest reports whether a cell shows a setting that the service cannot make itself: where a share group begins is a config of
// the user's cluster.
func (l *serviceLoad) isOnRequest(c Cell) bool { return l.acknowledges > 0 && c.Fault == faultBacklog }

// includesService reports whether a cell of a service runs. Later requests than the first have not found more bugs, and
// Java's consumer reads aborted records by default, so these cells run only if a pattern names them.
func (s Selection) includesService(c Cell) bool {
	return s.Includes(c) && (c.isFirst() || s.requests(c, c.Position)) && (c.Fault != faultAborted || s.requests(c, faultAborted))
}

func possibleServiceCells(brokers int, upstream bool) []Cell {
	l := serviceLoad{Workload: Workload{Produces: 3, Commits: 3, TxnEnds: 3, Brokers: brokers, Upstream: upstream}, txnCommits: 3, records: 1, hasGroup: true, disturbs: true}
	shared := l
	shared.acknowledges = 3
	ofShares := slices.DeleteFunc(shared.cells(), func(c Cell) bool { return c.API != "share_acknowledge" })
	return slices.Concat(l.cells(), ofShares, []Cell{newCell("start", after, faultSigterm, first, "")})
}

// moment says in words what happens in a cell.
func (c Cell) moment() string {
	request := c.Phase + " " + map[string]string{
		"produce": "a Produce", "init_producer_id": "an InitProducerId", "fetch": "a Fetch",
		"offset_commit": "an OffsetCommit", "txn_offset_commit": "a TxnOffsetCommit", "end_txn": "an EndTxn", "share_acknowledge": "an acknowledgement",
	}[c.API]
	switch c.Fault {
	case faultKill:
		return "killed " + request
	case faultDisconnect:
		return "a disconnect " + request
	case faultDrop:
		return "a drop " + request
	case faultRetriable, faultFatal:
		return "a " + c.Fault + " error " + request
	case faultDelay:
		return "a delay " + request
	case faultCrash:
		return "a broker crashed " + request
	case faultLose:
		return "a leader crashed before its followers had a batch"
	case faultMove:
		return "a leader or coordinator moved " + request
	}
	return map[string]string{
		faultOutage:    "the partitions had no leader for 3 s",
		faultRebalance: "the group rebalanced while records were in memory",
		faultSigterm:   "the program got SIGTERM while it worked",
		faultBacklog:   "input was waiting before the first start",
		faultDisturb:   "--disturb broke a dependency",
		faultAborted:   "an input record was in an aborted transaction",
	}[c.Fault]
}
