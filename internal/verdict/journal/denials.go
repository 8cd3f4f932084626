package journal

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file notices a denial that stops a producer before its first batch, so that no event shows why it fails.

// recordDenial takes the broker's own response, so the error of a fault rule does not count. result may be nil.
func (j *Journal) recordDenial(result kmsg.Response) {
	code, subject := int16(0), ""
	switch resp := result.(type) {
	case *kmsg.MetadataResponse:
		for i := range resp.Topics {
			if t := &resp.Topics[i]; wire.IsDenial(t.ErrorCode) && t.Topic != nil {
				code, subject = t.ErrorCode, fmt.Sprintf(" for the topic %.250q", *t.Topic)
			}
		}
	case *kmsg.FindCoordinatorResponse, *kmsg.InitProducerIDResponse, *kmsg.AddPartitionsToTxnResponse:
		code = wire.FirstError(resp)
	}
	if wire.IsDenial(code) {
		denial := fmt.Sprintf("%s%s with %s", kmsg.NameForKey(result.Key()), subject, wire.ErrorText(code))
		j.withLock(func() { j.state.denial = denial })
	}
}

func (j *Journal) lastDenial() (request string) {
	j.withLock(func() { request = j.state.denial })
	return request
}
