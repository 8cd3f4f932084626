package kafka

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A script is a test case: a list of steps.
//
// Steps use short names for topics, groups and transactional IDs, called aliases. Each run of
// a script adds its own prefix to them, see scriptState. A partition is written as "t-0".
type script struct {
	name  string
	steps []step
	// accept starts Fencepost with --unknown-producer accept, which behaves like Kafka.
	accept bool
	// alone runs no other script at the same time. Kafka 4.4 asks its coordinator about
	// several transactions at once, and then returns the error of the first one for all.
	alone bool
}

// A step sends one request.
type step struct {
	name  string
	play  func(s *scriptState) (kmsg.Response, error)
	save  func(s *scriptState, resp kmsg.Response) // stores what later steps need, such as a member ID
	setUp bool                                     // do not compare the response

	timed bool // only a wait shows that the broker has read its request
}

// play plays a script on a broker, and returns the responses that are compared.
func (sc script) play(address string) (responses []response, err error) {
	s := newScriptState(address)
	defer s.end()
	for _, st := range sc.steps {
		resp, err := st.play(s)
		s.last = resp
		if err == nil && st.save != nil {
			st.save(s, resp)
		}
		if err == nil && s.uncoordinated(resp) {
			err = errMissingCoordinator
		}
		if err != nil && (st.setUp || errors.Is(err, errTimeout) || errors.Is(err, errMissingCoordinator)) {
			return responses, fmt.Errorf("%s: %w", st.name, err)
		}
		if st.setUp {
			continue
		}
		responses = append(responses, s.describe(s.hidePrefix(s.stepName(st.name)), resp, err))
	}
	return responses, nil
}

// errMissingCoordinator means that a busy Kafka is no longer the coordinator of its groups and
// transactions. After a moment it loads them again.
var errMissingCoordinator = errors.New("the broker is not the coordinator")

func (s *scriptState) uncoordinated(resp kmsg.Response) bool {
	return resp != nil && missingCoordinator.MatchString(s.describe("", resp, nil).String())
}

var missingCoordinator = regexp.MustCompile(`NOT_COORDINATOR|COORDINATOR_LOAD_IN_PROGRESS|COORDINATOR_NOT_AVAILABLE`)

// request returns a step that sends a request. Names and IDs in it are replaced by those on
// the broker.
func request(words string, make func(s *scriptState) kmsg.Request) step {
	return requestWith(words, func(*scriptState) requestHeader { name := clientID; return requestHeader{client: &name} }, make)
}

func requestWith(words string, header func(s *scriptState) requestHeader, make func(s *scriptState) kmsg.Request) step {
	return step{name: words, play: func(s *scriptState) (kmsg.Response, error) {
		req := make(s)
		s.resolveNames(req)
		return s.exchange(req, header(s))
	}}
}

func (s *scriptState) exchange(req kmsg.Request, h requestHeader) (resp kmsg.Response, err error) {
	c, err := s.conn()
	if err != nil {
		return nil, err
	}
	if s.sendOnly {
		return nil, s.send(c, req, h)
	}
	if p, ok := req.(*kmsg.ProduceRequest); ok && p.Acks == 0 {
		if err = c.sendExpectingNothing(req, h); !errors.Is(err, errNoResponse) {
			s.closeConnection()
		}
		return nil, err
	}
	if resp, err = c.ask(req, h, s.responseTimeout(req)); err != nil {
		s.closeConnection()
	}
	return resp, err
}

// responseTimeout is short for requests to which Kafka never responds.
func (s *scriptState) responseTimeout(req kmsg.Request) time.Duration {
	if p, ok := req.(*kmsg.ProduceRequest); ok {
		for _, t := range p.Topics {
			for _, part := range t.Partitions {
				if part.Records == nil {
					return noResponseTimeout
				}
			}
		}
	}
	return responseTimeout
}

// prepareStep returns a step whose response is not compared.
func prepareStep(words string, play func(s *scriptState) error) step {
	return step{name: words, setUp: true, play: func(s *scriptState) (kmsg.Response, error) { return nil, play(s) }}
}

// notCompared marks a step whose response may differ between two runs of Kafka.
func notCompared(st step) step {
	st.setUp = true
	return st
}

// setUp marks steps that prepare a script. Their responses are not compared, because other
// scripts do that.
func setUp(steps ...step) []step {
	for i := range steps {
		steps[i].setUp = true
	}
	return steps
}

// on switches to the connection with this name.
func on(name string) step {
	return prepareStep("on connection "+name, func(s *scriptState) error { s.connection = name; return nil })
}

// closeConnection closes the current connection. The next step opens a new one.
func closeConnection() step {
	return prepareStep("close the connection", func(s *scriptState) error { s.closeConnection(); return nil })
}

// producer gets a producer ID for each name.
func producer(names ...string) step {
	return prepareStep("producer "+strings.Join(names, ", "), func(s *scriptState) error {
		for _, name := range names {
			if err := s.initProducer(name); err != nil {
				return err
			}
		}
		return nil
	})
}

// initProducer repeats InitProducerId while Kafka responds COORDINATOR_LOAD_IN_PROGRESS,
// because Kafka reserves producer IDs in blocks.
func (s *scriptState) initProducer(name string) error {
	return s.await("producer id", func() (bool, error) {
		resp, err := s.ask(kmsg.NewPtrInitProducerIDRequest())
		if err != nil {
			return false, err
		}
		r := resp.(*kmsg.InitProducerIDResponse)
		s.producers[name] = identity{r.ProducerID, r.ProducerEpoch}
		return r.ErrorCode == 0, nil
	})
}

// awaitCoordinator waits until a key has a coordinator, because Kafka creates an internal
// topic first.
func awaitCoordinator(kind int8, key string) step {
	return prepareStep(fmt.Sprintf("coordinator of type %d for %q", kind, key), func(s *scriptState) error {
		return s.await("coordinator", func() (bool, error) {
			r := kmsg.NewPtrFindCoordinatorRequest()
			r.Version, r.CoordinatorType, r.CoordinatorKey = 3, kind, key
			resp, err := s.ask(r)
			return err == nil && resp.(*kmsg.FindCoordinatorResponse).ErrorCode == 0, err
		})
	})
}

// madeUpProducer names a producer ID that no broker has assigned.
func madeUpProducer(name string, id int64, epoch int16) step {
	return prepareStep(fmt.Sprintf("%s is producer %d, epoch %d", name, id, epoch), func(s *scriptState) error {
		s.producers[name] = identity{id, epoch}
		return nil
	})
}

// topic creates a topic and waits until its partitions have leaders. Configs are KEY=VALUE.
func topic(alias string, partitions int32, configs ...string) step {
	return prepareStep(fmt.Sprintf("topic %s of %d", alias, partitions), func(s *scriptState) error {
		r := newTopics(5, spec(alias, partitions, configs...))
		s.resolveNames(r)
		resp, err := s.ask(r)
		if err != nil {
			return err
		}
		if t := resp.(*kmsg.CreateTopicsResponse).Topics[0]; t.ErrorCode != 0 {
			return fmt.Errorf("CreateTopics returned %s: %s", codeName(t.ErrorCode), *t.ErrorMessage)
		}
		return s.awaitLeaders(alias, partitions)
	})
}

// awaitLeaders waits until a new topic has this many partitions with leaders. Kafka responds
// to CreateTopics a little earlier.
func awaitLeaders(alias string, partitions int32) step {
	return prepareStep(fmt.Sprintf("leaders of %s", alias), func(s *scriptState) error { return s.awaitLeaders(alias, partitions) })
}

func (s *scriptState) awaitLeaders(alias string, partitions int32) error {
	return s.await(fmt.Sprintf("%s of %d partitions", alias, partitions), func() (bool, error) {
		known, err := s.learnTopicID(alias)
		if err != nil || !known {
			return false, err
		}
		r := listOffsetsOf(1, s.name(alias), partitions)
		resp, err := s.ask(r)
		if err != nil {
			return false, err
		}
		for _, p := range resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions {
			if p.ErrorCode != 0 {
				return false, nil
			}
		}
		return true, nil
	})
}

func listOffsetsOf(version int16, topic string, partitions int32) *kmsg.ListOffsetsRequest {
	r := kmsg.NewPtrListOffsetsRequest()
	r.Version, r.ReplicaID = version, -1
	t := kmsg.NewListOffsetsRequestTopic()
	t.Topic = topic
	for i := range partitions {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = i, -1
		t.Partitions = append(t.Partitions, p)
	}
	r.Topics = append(r.Topics, t)
	return r
}

// learnTopicID stores the ID of a topic, and reports whether the topic exists.
func (s *scriptState) learnTopicID(alias string) (bool, error) {
	r := kmsg.NewPtrMetadataRequest()
	r.Version = 12
	t := kmsg.NewMetadataRequestTopic()
	t.Topic = kmsg.StringPtr(s.name(alias))
	r.Topics = append(r.Topics, t)
	resp, err := s.ask(r)
	if err != nil {
		return false, err
	}
	topic := resp.(*kmsg.MetadataResponse).Topics[0]
	if topic.ErrorCode == 0 {
		s.topics[alias] = topic.TopicID
	}
	return topic.ErrorCode == 0, nil
}

// awaitDeletion waits until a topic is deleted, and stores its ID under another alias.
func awaitDeletion(alias, later string) step {
	return prepareStep(fmt.Sprintf("%s is deleted", alias), func(s *scriptState) error {
		err := s.await(alias+" deleted", func() (bool, error) {
			resp, err := s.ask(listOffsetsOf(1, s.name(alias), 1))
			if err != nil {
				return false, err
			}
			return resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode == unknownTopicOrPartition, nil
		})
		if later != "" {
			s.topics[later] = s.topics[alias]
		}
		delete(s.topics, alias)
		return err
	})
}

const unknownTopicOrPartition = 3

// awaitConfig waits until a topic's config has a value.
func awaitConfig(alias, key, value string) step {
	return prepareStep(fmt.Sprintf("%s has %s=%s", alias, key, value), func(s *scriptState) error {
		err := s.await(key, func() (bool, error) {
			r := describing(1, kmsg.ConfigResourceTypeTopic, alias, key)
			s.resolveNames(r)
			resp, err := s.ask(r)
			if err != nil {
				return false, err
			}
			resource := resp.(*kmsg.DescribeConfigsResponse).Resources[0]
			return len(resource.Configs) == 1 && resource.Configs[0].Value != nil && *resource.Configs[0].Value == value, nil
		})
		if err != nil {
			return err
		}
		// Kafka describes a new value before its logs use it. It applies changes one after the other, so they do once a later topic is there.
		_, err = topic(fmt.Sprint("after-config-", len(s.topics)), 1).play(s)
		return err
	})
}

const pollEvery = 20 * time.Millisecond

func (s *scriptState) await(what string, done func() (bool, error)) error {
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for deadline := time.Now().Add(conditionTimeout); ; <-tick.C {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("timed out waiting for: %s", what)
		}
	}
}

// A requestOption changes the default request of a step.
type requestOption struct {
	name  string
	apply func(s *scriptState, req kmsg.Request)
}

// with sets a field of the request by its name in kmsg. A nil value means null.
func with(field string, value any) requestOption {
	words := fmt.Sprintf("%s=%v", field, value)
	if text, ok := value.(string); ok {
		words = field + "=" + abbreviate(text)
	}
	return requestOption{words, func(_ *scriptState, req kmsg.Request) {
		to := reflect.ValueOf(req).Elem().FieldByName(field)
		switch v := reflect.ValueOf(value); {
		case !v.IsValid():
			to.SetZero()
		case to.Kind() == reflect.Pointer:
			to.Set(reflect.New(to.Type().Elem()))
			to.Elem().Set(v.Convert(to.Type().Elem()))
		default:
			to.Set(v.Convert(to.Type()))
		}
	}}
}

// requestWithOptions returns a step that applies options to a request.
func requestWithOptions(words string, options []requestOption, make func(s *scriptState) kmsg.Request) step {
	for _, t := range options {
		words += " " + t.name
	}
	return request(strings.TrimSpace(words), func(s *scriptState) kmsg.Request {
		req := make(s)
		for _, t := range options {
			t.apply(s, req)
		}
		return req
	})
}
