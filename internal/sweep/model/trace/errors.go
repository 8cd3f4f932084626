package trace

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A BrokerError is an error in a response that is no event, such as that to a Metadata request.
type BrokerError struct {
	Life    int // an index of State.Lives
	Seconds float64
	Request string
	Topic   string `json:",omitempty"` // of a Metadata request
	Error   string
}

// keepErrorsLocked records the errors of a response, once the run has had its fault.
func (t *Trace) keepErrorsLocked(x *exchange) {
	if t.events.after == nil || response(x) != Delivered || t.state.Lives[x.life].Ended {
		return
	}
	keep := func(topic string, code int16) {
		// A client gets these two at each start, when it agrees on versions and joins its group.
		if code == 0 || code == kerr.UnsupportedVersion.Code || code == kerr.MemberIDRequired.Code {
			return
		}
		t.state.Errors = add(t.state.Errors, BrokerError{x.life, t.events.seconds(time.Now()), kmsg.NameForKey(x.req.Body.Key()), topic, kerr.TypedErrorForCode(code).Message})
	}
	metadata, ok := x.reply.Response.(*kmsg.MetadataResponse)
	if !ok {
		keep("", wire.FirstError(x.reply.Response))
		return
	}
	for i := range metadata.Topics {
		if topic := &metadata.Topics[i]; topic.Topic != nil {
			keep(*topic.Topic, topic.ErrorCode)
		}
	}
}
