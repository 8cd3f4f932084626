package config

import (
	"fmt"
	"strings"
)

// maxTopicName is the length limit of a topic name (Topic.MAX_NAME_LENGTH of Kafka).
const maxTopicName = 249

// TopicNameProblem returns why a topic name is invalid, in the words of Kafka's Topic class,
// or "" if it is valid.
func TopicNameProblem(name string) string {
	switch {
	case name == "":
		return "the empty string is not allowed"
	case name == "." || name == "..":
		return fmt.Sprintf("'%s' is not allowed", name)
	case len(name) > maxTopicName:
		return fmt.Sprintf("the length of '%s' is longer than the max allowed length %d", name, maxTopicName)
	}
	invalid := func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune("._-", r)
	}
	if strings.ContainsFunc(name, invalid) {
		return fmt.Sprintf("'%s' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'", name)
	}
	return ""
}
