package ended

import (
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// AdviceAfterFailure returns what to do about a program that ends with an error in a cell.
func AdviceAfterFailure(c Cell, client verdict.Library) string {
	const reported = "the program has reported the error"
	switch c.Fault {
	case Fatal, OnePartitionFatal:
		return "nothing: " + reported + ", and no retry cures it"
	case LongOutage:
		return "nothing: " + reported + ", with which its client has given up"
	case Disconnect, Crash:
		advice := reported + ", but the client's own retry on a new connection would have worked"
		if client.RetryFirstRequest != "" {
			return advice + ". If the first request of a connection is cut, this client retries only with " + client.RetryFirstRequest
		}
		if c.Fault == Crash { // a client may use up its retries while the port is closed
			return advice + ": let it retry for longer"
		}
		return advice + ": turn its retries on, and wait for the result of each send before you close it"
	}
	return reported + ", but it is temporary: let the client retry for longer, because a loop in your own code can make duplicates"
}

// NotGivenUp says that a client has outlasted a long outage, and how to let it give up.
func NotGivenUp(r *fault.Retrying) (what, why string) {
	remedy := "give it a delivery limit, see fencepost docs clients#delivery-limits"
	if setting := verdict.LibraryOf(r.Software, r.Client).DeliveryLimit; setting != "" {
		remedy = "give it a delivery limit, such as " + setting
	}
	if r.HitLimit {
		remedy += "; so many retries have ended the outage early, so also raise its backoff or send fewer or smaller records"
	}
	return "a send that the client gives up", "it was still retrying when the outage ended; " + remedy
}
