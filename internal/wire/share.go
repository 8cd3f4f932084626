package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// Acknowledges reports whether a request acknowledges records of a share group. Clients send most acknowledgements
// with their next ShareFetch.
func Acknowledges(body kmsg.Request) bool { return len(Acknowledgements(body)) > 0 }

// An Acknowledgement is one batch of acknowledgements with its partition.
type Acknowledgement struct {
	TopicID     [16]byte
	Partition   int32
	First, Last int64
	Types       []int8 // one for all offsets, or one for each
}

// The types of acknowledgements that do not accept their records.
const (
	AckRelease int8 = iota + 2
	AckReject
	AckRenew
)

// ErrorCode returns the error code that a ShareFetch or ShareAcknowledge response has for the acknowledgement.
func (a *Acknowledgement) ErrorCode(resp kmsg.Response) int16 {
	switch resp := resp.(type) {
	case *kmsg.ShareFetchResponse:
		for _, topic := range resp.Topics {
			for i := range topic.Partitions {
				if p := &topic.Partitions[i]; topic.TopicID == a.TopicID && p.Partition == a.Partition && resp.ErrorCode == 0 {
					return p.AcknowledgeErrorCode
				}
			}
		}
		return resp.ErrorCode
	case *kmsg.ShareAcknowledgeResponse:
		for _, topic := range resp.Topics {
			for _, p := range topic.Partitions {
				if topic.TopicID == a.TopicID && p.Partition == a.Partition {
					return p.ErrorCode
				}
			}
		}
		return resp.ErrorCode
	}
	return 0
}

// Acknowledgements returns those of a ShareFetch or ShareAcknowledge request.
func Acknowledgements(body kmsg.Request) (all []Acknowledgement) {
	switch r := body.(type) {
	case *kmsg.ShareFetchRequest:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				for _, a := range p.AcknowledgementBatches {
					all = append(all, Acknowledgement{t.TopicID, p.Partition, a.FirstOffset, a.LastOffset, a.AcknowledgeTypes})
				}
			}
		}
	case *kmsg.ShareAcknowledgeRequest:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				for _, a := range p.AcknowledgementBatches {
					all = append(all, Acknowledgement{t.TopicID, p.Partition, a.FirstOffset, a.LastOffset, a.AcknowledgeTypes})
				}
			}
		}
	}
	return all
}

func usesShareSession(key int16) bool {
	return key == int16(kmsg.ShareFetch) || key == int16(kmsg.ShareAcknowledge)
}
