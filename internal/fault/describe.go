package fault

import (
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/wire"
)

// Describe says the rule in one sentence: when it fires, on which requests, how often,
// what it does, and what the client then does not know.
func (r Rule) Describe() string {
	var b strings.Builder
	b.WriteString([]string{Before: "Before", After: "After"}[r.Phase] + " handling " + r.describeRequest())
	for i := range matchers {
		if matchers[i].isSet(&r) {
			b.WriteString(" " + matchers[i].describeRule(&r))
		}
	}
	if r.needsRecords() {
		b.WriteString(" that returns records")
	}
	b.WriteString(", " + r.describeSchedule() + ", ")
	if r.Delay == UntilReleased {
		b.WriteString("wait until the rule is released and then ")
	} else if r.Delay > 0 {
		b.WriteString("wait " + durationText(r.Delay) + " and then ")
	}
	b.WriteString(r.describeAction() + ".")
	return b.String()
}

// describeRequest returns text such as "an OffsetCommit request".
func (r *Rule) describeRequest() string {
	if r.API == AllAPIs {
		return "any request"
	}
	api, _ := wire.Lookup(r.API)
	if strings.ContainsRune("AEIOU", rune(api.Name[0])) {
		return "an " + api.Name + " request"
	}
	return "a " + api.Name + " request"
}

// describeSchedule says on which of the matching requests the rule fires.
func (r *Rule) describeSchedule() string {
	var parts []string
	switch {
	case r.Times == 1:
		parts = append(parts, "once")
	case r.Times < All:
		parts = append(parts, strconv.Itoa(r.Times)+" times")
	case r.Every == 1:
		parts = append(parts, "every time")
	}
	if r.Nth > 1 {
		parts = append(parts, "from match "+strconv.Itoa(r.Nth)+" on")
	}
	if r.Every > 1 {
		parts = append(parts, "on one match in "+strconv.Itoa(r.Every))
	}
	if r.For > 0 {
		parts = append(parts, "for "+durationText(r.For)+" from the first time on")
	}
	if r.Chance < 1 {
		parts = append(parts, "with a chance of "+strconv.FormatFloat(r.Chance*100, 'g', 6, 64)+"%")
	}
	return strings.Join(parts, ", ")
}

// describeAction says what the rule does and what that means.
func (r *Rule) describeAction() string {
	notHandled, handled, without := "the request is not handled", "the request was handled", "without handling it"
	if isProduce(r.API) {
		notHandled, handled, without = "the batch is not appended", "the batch was appended", "without appending the batch"
	}
	returnCode := "return " + codeName(r.Code)
	if r.isPartial() {
		returnCode += " for what matches"
	}
	if r.IsObserver() {
		return "count it, and change nothing"
	}
	if r.Lose {
		return r.describeCrash() + ": no follower has the batch, so it is lost, although with acks=1 it was acknowledged"
	}
	if r.Phase == Before {
		return map[Action]string{
			DelayOnly:  "handle it",
			Drop:       "drop it and all later requests on the connection, which stays open",
			Disconnect: "close the connection: " + notHandled,
			Error:      returnCode + " " + without,
			Nack:       nackText + " " + without,
			Outage:     "reject the batch, and " + r.describeOutage(),
			Crash:      r.describeCrash() + ": " + notHandled,
			Kill:       "kill the program and start it again: " + notHandled,
			Pause:      "pause the program for " + durationText(r.Pause) + ", and handle the request meanwhile",
			Lag:        "return no records and no error for the partitions that match, in this and all later requests, for " + durationText(r.Lag) + " or until the rule is released",
			Move:       r.describeMove() + ", and return an error that names it",
		}[r.Action]
	}
	return map[Action]string{
		DelayOnly:  "send the response",
		Drop:       "drop the response and all later ones on the connection, which stays open",
		Disconnect: "close the connection without a response: the client does not know that " + handled,
		Error:      returnCode + " although " + handled,
		Nack:       nackText + ", or REQUEST_TIMED_OUT with acks=1, although " + handled + ", unless an earlier attempt was appended",
		Outage:     "close the connection without a response although " + handled + ", and " + r.describeOutage(),
		Crash:      r.describeCrash() + ": the client does not know that " + handled,
		Kill:       "kill the program and start it again: it does not know that " + handled,
		Pause:      "pause the program for " + durationText(r.Pause) + ": it reads the response when it continues",
		Move:       r.describeMove(),
		Hide:       r.describeHiding(),
		Throttle:   "send the response with throttle_time_ms=" + strconv.Itoa(int(throttleMillis(r.Throttle))) + " and handle no other request of the connection for " + durationText(r.Throttle),
	}[r.Action]
}

func (r *Rule) describeOutage() string {
	return "return " + codeName(outageError) + " for its retries and the batches behind it until the client gives up, at most for " + durationText(r.Outage)
}
