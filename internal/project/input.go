package project

import (
	"os"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/text"
)

// InputAdvice says how the user gets the input, in sentences with their commands.
func (p *Project) InputAdvice() (all []string) {
	if p.Inputs == nil {
		all = append(all, "name each topic that the program reads under input, with a file of its records; "+
			"or fix what keeps it from reading them, remove "+FileName+", and run init again")
	}
	lacking := lists.Filter(p.Inputs, func(topic string) bool {
		_, err := os.Lstat(topic + ".jsonl")
		return err != nil
	})
	if len(lacking) > 0 {
		topic, file := lacking[0], lacking[0]+".jsonl"
		all = append(all, "put a sample event of "+topic+" into "+file+", in one line. For more, save what your producer sends, or export the topic:\n"+
			p.saveCommand(topic, file)+"\n"+
			text.ShellLine("kcat", "-C", "-b", p.ownBroker(), "-t", topic, "-J", "-e", "-q", "-c", "50")+" >"+text.ShellWord(file))
	}
	if len(lacking) > 1 {
		all = append(all, "do the same for "+text.JoinAnd(lacking[1:])+". A topic that gets no records belongs under topics, and not under input")
	}
	if len(p.Inputs) > 1 {
		all = append(all, "check the order of the files under input, which are only sorted by name. If an event needs an earlier one, as a payment needs its order, "+
			"list the earlier events first. A topic may come several times")
	}
	if p.needsTypeHeader() {
		all = append(all, "give each record the header __TypeId__ with the name of its class, which Spring's JsonDeserializer needs. Saved records have it; see fencepost docs input")
	}
	if p.opensPort {
		all = append(all, "the program opens a port. If its HTTP routes produce the records, --requests FILE can replace the input; see fencepost docs program#requests")
	}
	return all
}

// saveCommand assumes that the producer finds the broker in the same way as the consumer.
func (p *Project) saveCommand(topic, file string) string {
	words := []string{"fencepost", "records", topic, "--save", file}
	for _, entry := range p.Program.Env {
		if strings.Contains(entry, "{brokers") || strings.HasSuffix(entry, "=127.0.0.1") {
			words = append(words, "--env", entry)
		}
	}
	if p.Program.Listen != "" {
		words = append(words, "--listen", p.Program.Listen)
	}
	return text.ShellLine(append(words, "--", "PRODUCER")...)
}

func (p *Project) needsTypeHeader() bool {
	isDeserializer := func(s setting) bool {
		return strings.HasPrefix(s.value, "org.springframework.") && strings.HasSuffix(s.value, "JsonDeserializer")
	}
	isDefaultType := func(s setting) bool { return strings.HasSuffix(s.name, "JSON_VALUE_DEFAULT_TYPE") }
	return slices.ContainsFunc(p.settings.all, isDeserializer) && !slices.ContainsFunc(p.settings.all, isDefaultType)
}
