package kafka

import (
	"flag"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

const (
	// mostOperations is the greatest length of a drawn sequence, and fewOperations less
	// than their average: short ones are drawn more often.
	mostOperations = 200
	fewOperations  = 50
	// spareChecks compensate for short sequences.
	spareChecks        = 20
	partitionsPerCheck = 2
	// partitionsPerTopic is large, because creating topics takes much longer than creating
	// partitions. Each sequence uses its own partitions.
	partitionsPerTopic = 100
)

// TestRandom plays random sequences of Produce and DeleteRecords requests on Fencepost and
// on a live Apache Kafka.
func TestRandom(t *testing.T) {
	address := kafkaAddress(t)
	if address == "" {
		t.Skip("needs a live Kafka: FENCEPOST_KAFKA=HOST:PORT or FENCEPOST_KAFKA=start")
	}
	a := &randomComparison{kafka: newScriptState(address), ours: newScriptState(startFencepost(t, "accept")), codes: map[string]int{}}
	defer a.end()
	if err := flag.Set("rapid.checks", fmt.Sprint(*operations/fewOperations+spareChecks)); err != nil {
		t.Fatal(err)
	}
	tier.Check(t, func(rt *rapid.T) {
		at := a.next(rt)
		ops := generateOperations(rt, at)
		rt.Logf("%s", strings.Join(operationNames(ops), "\n"))
		a.compare(rt, ops)
		a.compare(rt, at.inspect())
		a.compareLogs(rt, at)
	})
	if !t.Failed() && a.played < *operations {
		t.Errorf("%d operations compared, want %d", a.played, *operations)
	}
	t.Logf("%d operations compared with Apache Kafka %s, in %d topics of %d partitions: %v", a.played, version, a.topics, partitionsPerTopic, a.codes)
}

func operationNames(ops []operation) (all []string) {
	for i, o := range ops {
		all = append(all, fmt.Sprintf("%3d %s", i+1, o.words))
	}
	return all
}

// A randomComparison has the state of both brokers, and the partitions that no sequence has
// used.
type randomComparison struct {
	kafka, ours *scriptState
	topics      int // created so far; the current topic is named after this number
	left        int32
	played      int
	codes       map[string]int // responses by error code
}

func (a *randomComparison) end() {
	a.kafka.end()
	a.ours.end()
}

// A partitionRange has the partitions of one sequence.
type partitionRange struct {
	topic string
	from  int32
}

// next returns unused partitions.
func (a *randomComparison) next(rt *rapid.T) partitionRange {
	if a.left < partitionsPerCheck {
		a.topics++
		a.left = partitionsPerTopic
		for _, s := range []*scriptState{a.kafka, a.ours} {
			if err := a.createTopic(s); err != nil {
				rt.Fatalf("%s: %v", s.address, err)
			}
		}
	}
	a.left -= partitionsPerCheck
	return partitionRange{a.topic(), a.left}
}

func (a *randomComparison) topic() string { return fmt.Sprintf("r%d", a.topics) }

// createTopic deletes the previous topic and creates the next one.
func (a *randomComparison) createTopic(s *scriptState) error {
	r := kmsg.NewPtrDeleteTopicsRequest()
	r.Version, r.TimeoutMillis = 5, 10_000
	for alias := range s.topics {
		r.TopicNames = append(r.TopicNames, s.name(alias))
		delete(s.topics, alias)
	}
	if _, err := s.ask(r); err != nil {
		return err
	}
	for i, name := range generatedProducers {
		s.producers[name] = identity{madeUpProducers + int64(i), 0}
	}
	_, err := topic(a.topic(), partitionsPerTopic).play(s)
	return err
}

// compare plays operations on both brokers.
func (a *randomComparison) compare(rt *rapid.T, ops []operation) {
	kafka, ours := a.onBothBrokers(rt, func(s *scriptState) ([]response, error) { return pipeline(s, ops) })
	a.equal(rt, kafka, ours)
	a.played += len(ops)
	for _, k := range kafka {
		a.codes[k.code()]++
	}
}

// code returns the error code of a response about one partition.
func (r response) code() string {
	for _, f := range r.parts[len(r.parts)-1].fields {
		if f.name == "ErrorCode" {
			return f.value
		}
	}
	return "none"
}

// compareLogs compares all records.
func (a *randomComparison) compareLogs(rt *rapid.T, at partitionRange) {
	for i := range int32(partitionsPerCheck) {
		where := fmt.Sprintf("%s-%d", at.topic, at.from+i)
		kafka, ours := a.onBothBrokers(rt, func(s *scriptState) ([]response, error) {
			resp, err := s.wholeLog(where)
			return []response{s.describe("the whole log of "+where, resp, nil)}, err
		})
		a.equal(rt, kafka, ours)
	}
}

// onBothBrokers does the same on both brokers at the same time.
func (a *randomComparison) onBothBrokers(rt *rapid.T, do func(s *scriptState) ([]response, error)) (kafka, ours []response) {
	var both sync.WaitGroup
	var kafkaErr, oursErr error
	both.Go(func() { kafka, kafkaErr = do(a.kafka) })
	both.Go(func() { ours, oursErr = do(a.ours) })
	both.Wait()
	if kafkaErr != nil || oursErr != nil {
		rt.Fatalf("Kafka: %v, fencepost: %v", kafkaErr, oursErr)
	}
	return kafka, ours
}

func (a *randomComparison) equal(rt *rapid.T, kafka, ours []response) {
	for i := range kafka {
		if unlisted, _ := filterKnown("at random", kafka[i].step, diffResponses(kafka[i], ours[i])); len(unlisted) > 0 {
			rt.Fatalf("operation %d: %s\n%s", i+1, kafka[i].step, strings.Join(unlisted, "\n"))
		}
	}
}

// wholeLog fetches all records and returns them in one response, because the brokers may
// split them differently.
func (s *scriptState) wholeLog(at string) (*kmsg.FetchResponse, error) {
	resp, err := s.askResolved(listing(s, 7, []offsetQuery{atSpecialTime(at, -2)}))
	if err != nil {
		return nil, err
	}
	offset := resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset
	var whole *kmsg.FetchResponse
	for {
		resp, err := s.askResolved(fetchRequest(usualFetch, []fetched{from(at, offset)}))
		if err != nil {
			return nil, err
		}
		more := resp.(*kmsg.FetchResponse)
		if whole == nil {
			whole = more
		} else {
			all := &whole.Topics[0].Partitions[0]
			all.RecordBatches = append(all.RecordBatches, more.Topics[0].Partitions[0].RecordBatches...)
		}
		before := offset
		if offset = nextOffset(offset, more.Topics[0].Partitions[0].RecordBatches); offset == before || offset >= more.Topics[0].Partitions[0].HighWatermark {
			return whole, nil
		}
	}
}

// nextOffset returns the offset after the last whole batch.
func nextOffset(offset int64, records []byte) int64 {
	for b := firstBatch(records); b != nil; b = firstBatch(records) {
		read := readOne(b)
		offset, records = read.FirstOffset+int64(read.LastOffsetDelta)+1, records[len(b):]
	}
	return offset
}

func (s *scriptState) askResolved(req kmsg.Request) (kmsg.Response, error) {
	s.resolveNames(req)
	return s.ask(req)
}

// pipeline sends all requests over one connection, and then reads the responses.
func pipeline(s *scriptState, ops []operation) (responses []response, err error) {
	c, err := s.conn()
	if err != nil {
		return nil, err
	}
	name, first := clientID, c.correlation+1
	requests := make([]kmsg.Request, len(ops))
	var all []byte
	for i, o := range ops {
		requests[i] = o.request(s)
		s.resolveNames(requests[i])
		c.correlation++
		all = append(all, frame(requests[i], c.correlation, requestHeader{client: &name})...)
	}
	var writing sync.WaitGroup
	writing.Go(func() { c.write(all) })
	defer writing.Wait()
	for i, o := range ops {
		b, err := c.read(responseTimeout)
		if err != nil {
			s.closeConnection()
			return nil, fmt.Errorf("operation %d, %s: %w", i+1, o.words, err)
		}
		resp, err := decode(requests[i], b, first+int32(i))
		responses = append(responses, s.describe(o.words, resp, err))
	}
	return responses, nil
}
