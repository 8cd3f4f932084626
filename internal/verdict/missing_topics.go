package verdict

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/text"
)

// NoteMissingTopics adds a note for each topic that clients have asked for, and that does not exist.
func NoteMissingTopics(r *Report, topics []string) {
	r.missingTopics = topics
	for _, topic := range topics {
		r.Notes = append(r.Notes, MissingTopicNote(topic))
	}
}

// MissesTopic reports whether the report has a note of NoteMissingTopics.
func MissesTopic(r *Report) bool { return len(r.missingTopics) > 0 }

// MissingTopicNote tells the user of the command how to create a topic.
func MissingTopicNote(topic string) string {
	return fmt.Sprintf("a client asked for the topic %[1]s, which does not exist: create it with --topic %[1]s, or in a running broker with fencepost topics create %[1]s", text.Printable(topic))
}

// MissingTopicsInGo returns the notes of NoteMissingTopics with the option of a Go test in place of the flag.
func MissingTopicsInGo(r *Report) (notes []string) {
	for _, topic := range r.missingTopics {
		notes = append(notes, SentenceInGo(MissingTopicNote(topic)))
	}
	return notes
}
