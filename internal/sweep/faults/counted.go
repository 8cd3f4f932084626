package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
)

// This file names the faults in a short count of what was tried, such as: 5 kills, SIGTERM and 2 bad records.

// A Noun names the cells that are counted together.
type Noun struct {
	One  string // with its article
	Many string // follows a number
}

var (
	kills          = Noun{"a kill", "kills"}
	rebalances     = Noun{"a rebalance", "rebalances"}
	brokerFailures = Noun{"a broker failure", "broker failures"}
	overlaps       = Noun{"two requests at once", "pairs of requests at once"}
)

// nouns has the faults that are not named after their class.
var nouns = map[string]Noun{
	cell.Kill: kills, faultAhead: kills, faultAlone: kills, faultOvertaken: kills, faultRetryTopic: kills,
	faultRebalance: rebalances, faultHandover: rebalances, faultJoin: rebalances,
	cell.Lose: brokerFailures, cell.Crash: brokerFailures, cell.Move: brokerFailures,

	faultSigterm:  {"SIGTERM", "SIGTERMs"},
	FaultBacklog:  {"a backlog", "backlogs"},
	faultLoading:  {"a restart while the coordinator loads", "restarts while the coordinator loads"},
	faultGaps:     {"gaps in the offsets", "inputs with gaps in the offsets"},
	cell.Resent:   {"an event sent again", "events sent again"},
	faultAborted:  {"an aborted input record", "aborted input records"},
	faultDisturb:  {"a run with --disturb", "runs with --disturb"},
	cell.KeyOrder: {"a check of the order", "checks of the order"},
	faultSwap:     {"another request first", "runs with another request first"},
	cell.Lag:      {"a lag", "lags"},

	cell.SigtermInOutage: {"SIGTERM in an outage", "SIGTERMs in outages"},
}

var nounsOfClasses = map[cell.FaultClass]Noun{
	cell.ClassFailure:       {"a fault at a request to Kafka", "faults at requests to Kafka"},
	cell.ClassPause:         {"a pause with a takeover", "pauses with a takeover"},
	cell.ClassBadInput:      {"a bad record", "bad records"},
	cell.ClassTwoInstances:  {"two instances side by side", "runs of two instances side by side"},
	cell.ClassEqualRequests: overlaps,
	cell.ClassTwoRequests:   overlaps,
}

// NounOf returns the noun of a cell. call is the statement or request at a dependency, or "".
func NounOf(c cell.Cell, call string) Noun {
	if noun, ok := nouns[c.Fault]; ok {
		return noun
	}
	class := Of(c).Class
	if class == cell.ClassFailure && call != "" {
		return Noun{"a failed call to " + c.API, "failed calls to " + c.API}
	}
	return nounsOfClasses[class]
}
