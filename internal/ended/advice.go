package ended

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// AdviceAfterFailure returns what to do about a program that ends with an error in a cell.
func AdviceAfterFailure(c cell.Cell, client verdict.Library) string {
	const reported = "the program has reported the error"
	switch c.Fault {
	case cell.Fatal, cell.OnePartitionFatal:
		return "nothing: " + reported + ", and no retry cures it"
	case cell.LongOutage:
		return "nothing: " + reported + ", with which its client has given up"
	case cell.Drop:
		return reported + ", but a retry on a new connection would have worked: let the client retry for longer, if it can (see fencepost docs bugs#clients). " +
			"A loop in your own code can make duplicates"
	case cell.Disconnect, cell.Crash:
		advice := reported + ", but the client's own retry on a new connection would have worked"
		if client.RetryFirstRequest != "" {
			return advice + ". If the first request of a connection is cut, this client retries only with " + client.RetryFirstRequest
		}
		if c.Fault == cell.Crash { // a client may use up its retries while the port is closed
			return advice + ": let it retry for longer"
		}
		return advice + ": turn its retries on, and wait for the result of each send before you close it"
	}
	return reported + ", but it is temporary: let the client retry for longer, because a loop in your own code can make duplicates"
}

// AllowFailure is the allowance for a program that may give up after any fault. It allows no duplicate, and no loss that the program does not report.
const AllowFailure = "*=" + string(cell.ProgramFailed)

// IfLeaderMayLose is the condition on which acks=1 is a choice.
const IfLeaderMayLose = "if records may be lost with a leader"

// AllowChoice returns the allowance for a loss that a program may have chosen, and the condition for it in words. ok is false in other cells.
func AllowChoice(c cell.Cell, o cell.Outcome) (allowance, condition string, ok bool) {
	if c.Fault == cell.Lose && (o == cell.OutcomeOfKind(verdict.FalselyAcknowledged) || o == cell.Lost) {
		return cell.Lose, IfLeaderMayLose, true
	}
	topic, isInTopic := strings.CutPrefix(c.Position, cell.FirstIn)
	if c.Fault == cell.Fatal && isInTopic && (o == cell.Missing || o == cell.Lost) {
		return c.Name(), "if records of " + topic + " may be dropped", true
	}
	return "", "", false
}

// AllowKeeping returns the allowance for a program that keeps a failed record for its next run, and so has a loss in a combined cell.
func AllowKeeping(c cell.Cell, loss cell.Outcome) string {
	if loss == cell.WrongCount {
		loss = cell.Missing // which covers both phases
	}
	return c.Fault + "=" + string(loss)
}

// Evidence returns the findings and the open doubts of a verdict, one in each line. An undecided cell shows them in place of the whole verdict,
// which would say whether each topic is exactly once.
func Evidence(v *verdict.Report) string {
	var lines []string
	for _, t := range v.Topics {
		for _, f := range t.Findings {
			lines = append(lines, t.Name+": "+f.Text)
		}
		for _, d := range t.Doubts {
			if !d.Excused {
				lines = append(lines, t.Name+": "+d.Text)
			}
		}
	}
	return text.PrintableLines(strings.Join(lines, "\n"))
}
