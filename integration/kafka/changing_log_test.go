package kafka

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestChangingLog compares unclean elections, compaction and too few replicas in sync with three brokers of Apache Kafka. To record these, run
//
//	ONE_CONTROLLER=true integration/kafka/start-kafka .cache/kafka-data 19192 3 go test ./integration/kafka -run TestChangingLog -record
func TestChangingLog(t *testing.T) {
	for file, scriptFor := range map[string]func(*threeBrokers) script{
		"unclean_election": uncleanElectionScript, "compaction": compactionScript, "min_in_sync": minInSyncScript,
	} {
		t.Run(file, func(t *testing.T) {
			if *record {
				sc, responses := kafkaBrokers(t).play(t, scriptFor)
				recording{sc.name: responses}.save(t, file, []script{sc})
			}
			sc, got := fencepostBrokers(t).play(t, scriptFor)
			recorded := load(t, file)[sc.name]
			if len(recorded) != len(got) {
				t.Fatalf("the recording has %d responses, want %d", len(recorded), len(got))
			}
			for i, want := range recorded {
				if d := cmp.Diff(want.step+"\n"+want.String(), got[i].step+"\n"+got[i].String()); d != "" {
					t.Errorf("response %d to %s (-Kafka +Fencepost)\n%s", i, want.step, d)
				}
			}
		})
	}
}

// threeBrokers is a cluster in which broker 3 is always running.
type threeBrokers struct {
	addresses    []string
	setRunning   func(id int, running bool) error
	compact      func(topic string) error // Kafka does it by itself
	stopsCleanly bool                     // Fencepost stops a broker instead of crashing it; to Kafka, a suspended one has not crashed
}

func fencepostBrokers(t *testing.T) *threeBrokers {
	b := kafkatest.RunT(t, kafkatest.Brokers(3))
	c := &threeBrokers{addresses: strings.Split(b.Bootstrap(), ","), compact: b.Compact}
	c.setRunning = func(id int, running bool) error {
		switch {
		case running:
			return b.StartBroker(id)
		case c.stopsCleanly:
			return b.StopBroker(id)
		}
		return b.CrashBroker(id, kafkatest.Crash{})
	}
	return c
}

// kafkaBrokers returns the cluster of start-kafka. It suspends brokers, because the script would start a killed one again.
func kafkaBrokers(t *testing.T) *threeBrokers {
	dir := os.Getenv("FENCEPOST_GATEWAY")
	settings, err := os.ReadFile(filepath.Join(dir, "plaintext.properties"))
	if err != nil {
		t.Skip("recording needs the cluster of start-kafka")
	}
	_, bootstrap, _ := strings.Cut(strings.TrimSpace(string(settings)), "=")
	return &threeBrokers{addresses: strings.Split(bootstrap, ","), setRunning: func(id int, running bool) error {
		pid, err := os.ReadFile(filepath.Join(dir, strconv.Itoa(id), "pid"))
		if err != nil {
			return err
		}
		return exec.Command("kill", map[bool]string{true: "-CONT", false: "-STOP"}[running], strings.TrimSpace(string(pid))).Run()
	}, compact: func(string) error { return nil }}
}

func (c *threeBrokers) play(t *testing.T, scriptFor func(*threeBrokers) script) (script, []response) {
	sc := scriptFor(c)
	responses, err := sc.play(c.addresses[2])
	if err != nil {
		t.Fatal(err)
	}
	return sc, responses
}

func (c *threeBrokers) use(s *scriptState, id int) {
	s.address, s.connection = c.addresses[id-1], strconv.Itoa(id)
}

// at sends the following requests to a broker.
func (c *threeBrokers) at(id int) step {
	return prepareStep(fmt.Sprint("at broker ", id), func(s *scriptState) error { c.use(s, id); return nil })
}

// atCoordinator sends the following requests to the coordinator of a transactional id.
func (c *threeBrokers) atCoordinator(id string) step {
	return prepareStep("at the coordinator of "+id, func(s *scriptState) error {
		return s.await("coordinator", func() (bool, error) {
			c.use(s, 3)
			find := kmsg.NewPtrFindCoordinatorRequest()
			find.Version, find.CoordinatorType, find.CoordinatorKey = 3, 1, s.name(id)
			resp, err := s.ask(find)
			if err != nil || resp.(*kmsg.FindCoordinatorResponse).ErrorCode != 0 {
				return false, err
			}
			c.use(s, int(resp.(*kmsg.FindCoordinatorResponse).NodeID))
			resp, err = describeTxns(id).play(s)
			return !s.uncoordinated(resp), err
		})
	})
}

// running lets a broker go down or come back, and waits until broker 3 knows that so many are running.
func (c *threeBrokers) running(id int, running bool, brokers int) step {
	return prepareStep(fmt.Sprintf("broker %d is running: %v", id, running), func(s *scriptState) error {
		c.use(s, id)
		s.closeConnection()
		if err := c.setRunning(id, running); err != nil {
			return err
		}
		c.use(s, 3)
		return s.await("brokers", func() (bool, error) {
			resp, err := s.ask(metadataRequest())
			return err == nil && len(resp.(*kmsg.MetadataResponse).Brokers) == brokers, err
		})
	})
}

// compactNow compacts a topic. A step that waits for the result has to follow.
func (c *threeBrokers) compactNow(alias string) step {
	return prepareStep("compact "+alias, func(s *scriptState) error { return c.compact(s.name(alias)) })
}

// replicated creates a topic of one partition that broker 1 leads and broker 2 follows.
func replicated(alias string, configs ...string) step {
	return prepareStep("topic "+alias, func(s *scriptState) error {
		r := assignedTopic(s.name(alias), []int32{1, 2}).(*kmsg.CreateTopicsRequest)
		for _, config := range configs {
			name, value, _ := strings.Cut(config, "=")
			r.Topics[0].Configs = append(r.Topics[0].Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
		}
		if _, err := s.ask(r); err != nil {
			return err
		}
		return s.awaitLeaders(alias, 1)
	})
}

// untilText repeats a step until its response contains a text.
func untilText(text string, st step) step { return repeatStep(st, text, true) }

// whileText repeats a step while its response contains a text.
func whileText(text string, st step) step { return repeatStep(st, text, false) }

func repeatStep(st step, text string, contains bool) step {
	ask := st.play
	st.play = func(s *scriptState) (resp kmsg.Response, err error) {
		return resp, s.await(text, func() (bool, error) {
			resp, err = ask(s)
			return err == nil && strings.Contains(s.describe("", resp, nil).String(), text) == contains, err
		})
	}
	return st
}

// repeatable removes from a response what differs between two runs: the controller, the epochs of coordinators, and the
// distance of records from a delete horizon. It also removes the messages that only Fencepost has.
func repeatable(st step) step {
	ask := st.play
	st.play = func(s *scriptState) (kmsg.Response, error) {
		resp, err := ask(s)
		hideController(resp)
		switch r := resp.(type) {
		case *kmsg.MetadataResponse:
			slices.SortFunc(r.Brokers, func(a, b kmsg.MetadataResponseBroker) int { return int(a.NodeID - b.NodeID) })
		case *kmsg.DescribeProducersResponse:
			for i := range r.Topics[0].Partitions[0].ActiveProducers {
				p := &r.Topics[0].Partitions[0].ActiveProducers[i]
				p.CoordinatorEpoch = min(p.CoordinatorEpoch, 0)
			}
		case *kmsg.ProduceResponse:
			r.Topics[0].Partitions[0].ErrorMessage = nil
		case *kmsg.FetchResponse:
			p := &r.Topics[0].Partitions[0]
			p.RecordBatches = withoutHorizons(p.RecordBatches)
		}
		return resp, err
	}
	return st
}

// withoutHorizons makes the timestamps in uncompressed batches with a delete horizon relative to the max timestamp.
func withoutHorizons(batches []byte) []byte {
	const deleteHorizonBit = 0x40
	changed := []byte{}
	for raw := firstBatch(batches); raw != nil; raw = firstBatch(batches) {
		batches = batches[len(raw):]
		var h kmsg.RecordBatch
		if h.ReadFrom(raw) == nil && h.Attributes&deleteHorizonBit != 0 {
			h.Records = nil
			recordbatch.Each(raw, len(raw), func(r recordbatch.Record) error { // the comparison shows missing records
				h.Records = batch{}.appendRecord(h.Records, 0, kmsg.Record{
					TimestampDelta64: r.Timestamp - h.MaxTimestamp, OffsetDelta: int32(r.Offset - h.FirstOffset), Key: r.Key, Value: r.Value,
				})
				return nil
			})
			h.Length = int32(headerSize - leaderAt + len(h.Records))
			raw = fixture.SetChecksum(h.AppendTo(nil))
		}
		changed = append(changed, raw...)
	}
	return changed
}
