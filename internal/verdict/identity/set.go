package identity

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// MaxTopics is the number of identities for single topics that a Set may have.
const MaxTopics = 1000

// A Set has an identity for all topics, and others for some. The zero value has none. A Set does not change, so
// copies may be used concurrently.
type Set struct {
	all    Identity
	topics []topicIdentity
}

type topicIdentity struct {
	pattern string
	id      Identity
}

// Split separates TOPIC:IDENTITY. The topic is "" if the text is for all topics. No topic has = in its name, so
// header=a:b names the header a:b.
func Split(text string) (topic, id string) {
	if topic, id, ok := strings.Cut(text, ":"); ok && topic != "" && !strings.Contains(topic, "=") {
		return topic, id
	}
	return "", text
}

// With returns the set with one more IDENTITY or TOPIC:IDENTITY. The topic may be a pattern of path.Match.
func (s Set) With(text string) (Set, error) {
	topic, part := Split(text)
	id, err := Parse(part)
	if err != nil {
		return s, err
	}
	if topic == "" {
		s.all = id
		return s, nil
	}
	if _, err := path.Match(topic, ""); err != nil {
		return s, fmt.Errorf("identity %q: invalid topic pattern %q", text, topic)
	}
	if part == "" {
		return s, fmt.Errorf("identity %q: want none, %s", text, Want)
	}
	if len(s.topics) == MaxTopics {
		return s, fmt.Errorf("more than %d identities for single topics: use a pattern, such as orders-*:key", MaxTopics)
	}
	s.topics = append(slices.Clip(s.topics), topicIdentity{topic, id})
	return s, nil
}

// For returns the identity of a topic: the last one that names the topic, or else the last one for all topics. It reports
// false if there is none.
func (s Set) For(topic string) (Identity, bool) {
	for _, t := range slices.Backward(s.topics) {
		if match, _ := path.Match(t.pattern, topic); match {
			return t.id, t.id != None
		}
	}
	return s.all, s.all != None
}

// Empty reports whether no topic has an identity.
func (s Set) Empty() bool {
	return s.all == None && !slices.ContainsFunc(s.topics, func(t topicIdentity) bool { return t.id != None })
}

// Unmatched returns the topics and patterns of the set that match none of some topics.
func (s Set) Unmatched(topics []string) (patterns []string) {
	for _, t := range s.topics {
		matches := func(topic string) bool { match, _ := path.Match(t.pattern, topic); return match }
		if !slices.ContainsFunc(topics, matches) && !slices.Contains(patterns, t.pattern) {
			patterns = append(patterns, t.pattern)
		}
	}
	return patterns
}
