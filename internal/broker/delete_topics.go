package broker

import (
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DeleteTopics, versions 1 to 6 (by name or id from 6).
//
// Behavior:
//   - A topic, its records and the state of its producers are gone when the response is sent.
//     A topic that is created again with the same name has another id.
//   - A topic listed twice is not deleted and gets one INVALID_REQUEST. The same is true if it is
//     listed by name and by id.

func (b *Broker) deleteTopics(req *wire.Request) kmsg.Response {
	r := req.Body.(*kmsg.DeleteTopicsRequest)
	resp := r.ResponseKind().(*kmsg.DeleteTopicsResponse)
	topics := r.Topics
	for _, name := range r.TopicNames {
		topics = append(topics, kmsg.DeleteTopicsRequestTopic{Topic: &name})
	}
	count := map[any]int{} // valid entries by topicKey
	for i := range topics {
		if checkTopicKey(&topics[i]) == nil {
			count[topicKey(&topics[i])]++
		}
	}
	byNameAndID := b.listedByNameAndID(count)
	for i := range topics {
		t := kmsg.DeleteTopicsResponseTopic{Topic: topics[i].Topic, TopicID: topics[i].TopicID}
		key := topicKey(&topics[i])
		err := checkTopicKey(&topics[i])
		switch {
		case err != nil:
		case count[key] > 1:
			err = errDuplicateTopic(key)
			count[key] = 0 // skip the other entries
		case count[key] == 0, byNameAndID[key] && t.Topic == nil:
			continue
		case byNameAndID[key]:
			t.TopicID = b.topicID(*t.Topic)
			err = errorf(kerr.InvalidRequest, "The provided topic name maps to an ID that was already supplied.")
		default:
			err = b.deleteTopic(req, &t)
		}
		t.ErrorCode, t.ErrorMessage = err.codeAndMessage()
		resp.Topics = append(resp.Topics, t)
	}
	return resp
}

// topicKey returns the name of an entry, a string, or else its id, a [16]byte.
func topicKey(t *kmsg.DeleteTopicsRequestTopic) any {
	if t.Topic != nil {
		return *t.Topic
	}
	return t.TopicID
}

func checkTopicKey(t *kmsg.DeleteTopicsRequestTopic) *apiError {
	switch hasID := t.TopicID != [16]byte{}; {
	case hasID && t.Topic != nil:
		return errorf(kerr.InvalidRequest, "You may not specify both topic name and topic id.")
	case !hasID && t.Topic == nil:
		return errorf(kerr.InvalidRequest, "Neither topic name nor id were specified.")
	}
	return nil
}

func errDuplicateTopic(key any) *apiError {
	if _, isName := key.(string); isName {
		return errorf(kerr.InvalidRequest, "Duplicate topic name.")
	}
	return errorf(kerr.InvalidRequest, "Duplicate topic id.")
}

// listedByNameAndID returns the keys of topics that are listed once by name and also by id.
func (b *Broker) listedByNameAndID(count map[any]int) map[any]bool {
	byNameAndID := map[any]bool{}
	for key, n := range count {
		name, isName := key.(string)
		if !isName || n > 1 {
			continue
		}
		if id := b.topicID(name); id != [16]byte{} && count[id] > 0 {
			byNameAndID[name], byNameAndID[id] = true, true
		}
	}
	return byNameAndID
}

// topicID returns the id of a topic, zero if it does not exist.
func (b *Broker) topicID(name string) (id [16]byte) {
	if t := b.topicByName(name); t != nil {
		id = t.id
	}
	return id
}

// deleteTopic deletes the topic with the name or id of resp and fills in the other one.
func (b *Broker) deleteTopic(req *wire.Request, resp *kmsg.DeleteTopicsResponseTopic) *apiError {
	t, unknown := b.topicByID(resp.TopicID), errorf(kerr.UnknownTopicID, "This server does not host this topic ID.")
	if resp.Topic != nil {
		t, unknown = b.topicByName(*resp.Topic), errorf(kerr.UnknownTopicOrPartition, unknownPartitionText)
	}
	if t == nil {
		return unknown
	}
	if !req.MayUse(kmsg.ACLOperationDelete, t.name) {
		if req.MayUse(kmsg.ACLOperationDescribe, t.name) {
			resp.Topic = &t.name
		}
		return errorf(kerr.TopicAuthorizationFailed, wire.TopicDenied)
	}
	if !b.removeTopic(t) {
		return unknown
	}
	resp.Topic, resp.TopicID = &t.name, t.id
	return nil
}
