package wire

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	smallRequest = 16 << 10 // memory is reserved only for the decoded form of larger requests
	decodedCost  = 16       // bytes reserved for each byte of a large request: about 300 for a partition of 20
	smallProduce = 100      // the same limit for Produce requests, in topics and partitions
	entryCost    = 512      // bytes reserved for each topic and partition of a large Produce
	largeDecode  = 64 << 10 // requests larger than this are decoded one at a time
)

// A header is the header of a request.
type header struct {
	key, version int16
	correlation  int32
	client       string
	rawToken     bool // there is no header, see Conn.tokenRequest
}

// largeDecodes lets one large request be decoded at a time. Its array lengths may be false,
// and many connections that send such requests must not cost more memory than one.
var largeDecodes = make(chan struct{}, 1)

// A decoder decodes the requests of one connection. It reuses the memory of small Produce
// requests, because allocations would cost more than the decoding.
type decoder struct {
	client, topic string // of the last request
	lookup        func(key int16) (API, bool)

	// The last Produce request if it was small.
	produce    kmsg.ProduceRequest
	topics     []kmsg.ProduceRequestTopic
	partitions []kmsg.ProduceRequestTopicPartition
}

// reset forgets the last request, which aliases its frame.
func (d *decoder) reset() {
	d.produce = kmsg.ProduceRequest{}
	clear(d.topics)
	clear(d.partitions)
	d.topics, d.partitions = d.topics[:0], d.partitions[:0]
}

// intern returns text as a string. It returns *last without an allocation if that is equal.
func intern(last *string, text []byte) string {
	if *last != string(text) {
		*last = string(text)
	}
	return *last
}

// decode decodes the header and the body of a frame. The request is valid until the next
// call, or until reset. It is nil for an ApiVersions request of a version that is not
// served, which must get a response nevertheless.
//
// reserve is called with the memory that the decoded form of a large request takes.
func (d *decoder) decode(frame []byte, reserve func(cost int64) bool) (header, kmsg.Request, *failure) {
	r := kbin.Reader{Src: frame}
	h := header{key: r.Int16(), version: r.Int16(), correlation: r.Int32()}
	lookup := d.lookup
	if lookup == nil {
		lookup = Lookup
	}
	api, ok := lookup(h.key)
	if !ok {
		return h, nil, unservedAPI(h)
	}
	h.client = d.clientID(&r)
	if !r.Ok() {
		return h, nil, closeWith(ReasonBadHeader, "the request header of %s is truncated", api.Name)
	}
	if h.version < api.Min || h.version > api.Max {
		if h.key == int16(kmsg.ApiVersions) {
			return h, nil, nil
		}
		return h, nil, unservedVersion(h, api)
	}
	d.reset()
	var req kmsg.Request = &d.produce
	if h.key != int16(kmsg.Produce) {
		req = kmsg.RequestForKey(h.key)
	}
	req.SetVersion(h.version)
	if req.IsFlexible() && !skipTags(&r) {
		return h, nil, closeWith(ReasonBadHeader, "the tagged fields in the request header of %s are invalid", api.Name)
	}
	switch err := d.decodeBody(req, r.Src, reserve); {
	case errors.Is(err, errRequestMemory):
		return h, nil, &failure{ReasonRequestMemory, err}
	case err != nil:
		return h, nil, closeWith(ReasonBadBody, "%s version %d: %w", api.Name, h.version, err)
	}
	return h, req, nil
}

// clientID reads the client id of a header and cuts it off after MaxClientID bytes.
func (d *decoder) clientID(r *kbin.Reader) string {
	n := r.Int16()
	if n < 0 {
		return ""
	}
	id := r.Span(int(n))
	if len(id) > MaxClientID {
		return strings.ToValidUTF8(string(id[:MaxClientID]), "")
	}
	return intern(&d.client, id)
}

// skipTags skips the tagged fields of a header, and reports whether they are valid.
func skipTags(r *kbin.Reader) bool {
	if len(r.Src) > 0 && r.Src[0] == 0 { // none, as in all stock clients; kmsg.SkipTags would allocate
		r.Src = r.Src[1:]
		return true
	}
	rest := *r
	kmsg.SkipTags(&rest)
	*r = rest
	return r.Ok()
}

func (d *decoder) decodeBody(req kmsg.Request, body []byte, reserve func(cost int64) bool) error {
	if req == &d.produce {
		if d.decodeSmallProduce(body) {
			return nil
		}
		entries, err := countProduce(req.GetVersion(), body)
		if err != nil {
			return err
		}
		if entries > smallProduce && !reserve(int64(entries)*entryCost) {
			return errRequestMemory
		}
		return req.ReadFrom(body)
	}
	if len(body) > smallRequest && !reserve(int64(len(body))*decodedCost) {
		return errRequestMemory
	}
	if len(body) > largeDecode {
		largeDecodes <- struct{}{}
		defer func() { <-largeDecodes }()
	}
	return req.ReadFrom(body)
}

func produceReader(version int16, body []byte) fieldReader {
	return fieldReader{Reader: kbin.Reader{Src: body}, flexible: version >= 9}
}

const produceTopicIDs = 13 // first version of Produce with topic IDs instead of names

// decodeSmallProduce decodes a Produce request into memory that is reused. It returns false
// if the request has more than smallProduce topics and partitions, has tagged fields, or is
// invalid.
func (d *decoder) decodeSmallProduce(body []byte) bool {
	req := &d.produce
	r := produceReader(req.Version, body)
	id := r.string()
	acks, timeout := r.Int16(), r.Int32()
	for range r.boundedArray(smallProduce) {
		d.decodeTopic(&r, req.Version)
	}
	r.tags()
	if !r.Ok() || r.tagged > 0 {
		return false
	}
	if id != nil {
		transactionalID := string(id)
		req.TransactionID = &transactionalID
	}
	req.Acks, req.TimeoutMillis, req.Topics = acks, timeout, d.topics
	return true
}

// decodeTopic decodes one topic with its partitions.
func (d *decoder) decodeTopic(r *fieldReader, version int16) {
	var t kmsg.ProduceRequestTopic
	if version >= produceTopicIDs {
		t.TopicID = r.Uuid()
	} else {
		name := r.string()
		if name == nil || len(name) > MaxTopicName {
			r.fail()
		}
		t.Topic = intern(&d.topic, name)
	}
	from := len(d.partitions)
	for range r.boundedArray(smallProduce - len(d.topics) - 1 - from) {
		p := kmsg.ProduceRequestTopicPartition{Partition: r.Int32(), Records: r.records()}
		r.tags()
		d.partitions = append(d.partitions, p)
	}
	r.tags()
	t.Partitions = slices.Clip(d.partitions[from:])
	d.topics = append(d.topics, t)
}

// countProduce returns the number of topics and partitions in a Produce request. It
// allocates nothing, so that a request with a false array length is rejected before kmsg
// allocates the array.
func countProduce(version int16, body []byte) (entries int32, err error) {
	r := produceReader(version, body)
	r.string() // transactional id
	r.Int16()  // acks
	r.Int32()  // timeout
	topics := r.array()
	if topics < 0 || topics > MaxTopics {
		return 0, fmt.Errorf("invalid number of topics %d: want 0 to %d", topics, MaxTopics)
	}
	partitions := int32(0)
	for range topics {
		if version >= produceTopicIDs {
			r.Uuid()
		} else if name := r.string(); len(name) > MaxTopicName {
			return 0, fmt.Errorf("a topic name has %d bytes: at most %d are allowed", len(name), MaxTopicName)
		}
		n := r.array()
		if n < 0 {
			return 0, errors.New("a list of partitions is null")
		}
		if partitions += n; partitions > MaxPartitions {
			return 0, fmt.Errorf("more than %d partitions", MaxPartitions)
		}
		for i := int32(0); i < n && r.Ok(); i++ {
			r.Int32() // partition
			r.records()
			r.tags()
		}
		r.tags()
		if !r.Ok() {
			break
		}
	}
	r.tags()
	switch {
	case r.tagged > MaxTags:
		return 0, fmt.Errorf("more than %d tagged fields", MaxTags)
	case !r.Ok():
		return 0, errors.New("the body is truncated, or a length in it is larger than the rest")
	}
	return topics + partitions, nil
}
