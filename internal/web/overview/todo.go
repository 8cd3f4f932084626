package overview

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

const (
	maxTasks = 3 // of each kind
	maxNames = 3 // of the clients or topics of a task
)

// A Run is what is known of a run besides its verdict and its events. Most of it is from a suite.Outlook.
type Run struct {
	Result  verdict.Result
	IsFinal bool // all clients have ended

	Failures []string // why the final verdict fails, such as a rule that never fired
	Untested []string // why the run shows nothing about the rules of the suite
	Earlier  []Damage

	DropsAcks bool   // the broker was started with --drop-acks
	IsInForce bool   // it has the rule that drops the ack of each stored batch
	Summary   string // what the rules of the suite have tested, or ""
}

// Damage is from before the verdict began, and has failed no test.
type Damage struct {
	Result     verdict.Result
	When, Text string
}

// A Task is a line in the box under the headline: the fix for some findings, or a reason why the run has not passed.
type Task struct {
	Label Statement `json:"label"`
	Text  string    `json:"text"`
	About string    `json:"about,omitempty"` // names the clients and topics
}

var (
	toFix    = Statement{bad, "to do"}
	toDecide = Statement{warn, "decided by"}
	isOpen   = Statement{warn, "open"}
	isFailed = Statement{bad, "failed"}
)

// firstTasks keeps the box short. Its last line counts the other tasks.
func firstTasks(all []Task) []Task {
	if len(all) <= maxTasks+1 {
		return all
	}
	return append(all[:maxTasks:maxTasks], Task{Label: all[maxTasks].Label, Text: fmt.Sprintf("and %d more", len(all)-maxTasks)})
}

// A remedy is one advice with all that it applies to.
type remedy struct {
	Task
	clients, topics []string
}

// fixesOf returns each advice once, in the order of the topics. It leaves out findings that the promise allows.
func fixesOf(topics []Topic) (tasks []Task) {
	var all []*remedy
	byTask := map[Task]*remedy{}
	add := func(label Statement, advice, topic, client string) {
		if advice == "" {
			return
		}
		task := Task{Label: label, Text: advice}
		if byTask[task] == nil {
			byTask[task] = &remedy{Task: task}
			all = append(all, byTask[task])
		}
		r := byTask[task]
		r.topics = text.AppendNew(r.topics, topic)
		if client != "" {
			r.clients = text.AppendNew(r.clients, strconv.Quote(client))
		}
	}
	for i := range topics {
		t := topics[i].whole
		for _, f := range t.Findings {
			if t.State == verdict.NotExactlyOnce && verdict.ResultOf(t, verdict.Remark{Finding: f.Kind}) == verdict.ResultFailed {
				add(toFix, f.Advice, t.Name, verdict.ClientOf(&f))
			}
		}
		if t.State != verdict.Undecided {
			continue
		}
		add(toDecide, t.DecidedBy, t.Name, "")
		for _, d := range t.Doubts {
			if !d.Excused {
				add(toDecide, d.DecidedBy, t.Name, "")
			}
		}
	}
	for _, r := range all {
		r.About = namesOf("topic", r.topics)
		if len(r.clients) > 0 {
			r.About = namesOf("client", r.clients) + " in " + r.About
		}
		tasks = append(tasks, r.Task)
	}
	return firstTasks(tasks)
}

func namesOf(noun string, names []string) string {
	if len(names) > 1 {
		noun += "s"
	}
	return noun + " " + text.ListMore(names[:min(len(names), maxNames)], len(names)-maxNames)
}

// objections returns all that speaks against a pass, apart from the states of the topics.
func (s *batches) objections(run *Run) (all []Task) {
	r := &s.Report
	for _, damage := range run.Earlier {
		label := isOpen
		if damage.Result == verdict.ResultFailed {
			label = isFailed
		}
		all = append(all, Task{Label: label, Text: damage.Text, About: damage.When})
	}
	if !run.IsFinal && len(r.Topics)+len(r.Ignored) == 0 {
		return firstTasks(all) // the run has not begun
	}
	failure := isOpen // while clients run, they may still cure it
	if run.IsFinal {
		failure = isFailed
	}
	for _, why := range run.Failures {
		all = append(all, Task{Label: failure, Text: why})
	}
	if slices.ContainsFunc(r.Topics, func(t verdict.Topic) bool { return !t.State.Passed() }) {
		return firstTasks(all) // a retry may be on its way, or the findings say more
	}
	for _, why := range run.Untested {
		all = append(all, Task{Label: isOpen, Text: why})
	}
	if len(run.Untested) == 0 {
		all = append(all, awaitedIn(r)...)
	}
	return firstTasks(all)
}

// awaitedIn returns the records that only the final verdict judges. A suite does not call them pending once their client has disconnected.
func awaitedIn(r *verdict.Report) []Task {
	var topics []string
	records := 0
	for i := range r.Topics {
		if n := verdict.MarksOf(&r.Topics[i]).Awaited; n > 0 {
			records, topics = records+n, append(topics, r.Topics[i].Name)
		}
	}
	if records == 0 {
		return nil
	}
	return []Task{{isOpen, text.Plural(records, "record is", "records are") + " still waiting for a retry or a commit", namesOf("topic", topics)}}
}

// suiteLine says that --drop-acks is on, and what it has tested. It is empty without that flag.
func suiteLine(run *Run, r *verdict.Report) string {
	switch {
	case !run.DropsAcks:
		return ""
	case !run.IsInForce:
		return "--drop-acks is on, but its rules are not all active now."
	case run.Summary != "" && r.Produced():
		return "--drop-acks is on: " + run.Summary + "."
	}
	return "--drop-acks is on: the broker drops the ack of each batch, so that its producer has to retry."
}
