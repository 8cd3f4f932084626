package services

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// A mistake is a way in which a sweep is wrong about a model.
type mistake string

// The mistakes of a whole sweep.
const (
	correctFails     mistake = "correct-fails"
	correctUndecided mistake = "correct-undecided" // a cell or a note leaves a correct program undecided, apart from a lag of the input
	wrongPasses      mistake = "wrong-passes"
	damagePasses     mistake = "damage-passes"     // a wrong program passes with damage in a compared output
	damageUnreported mistake = "damage-unreported" // the same, and no cell reports that damage
	noVerdict        mistake = "no-verdict"        // the sweep ends with an error
	wrongAdvice      mistake = "wrong-advice"
	noAdvice         mistake = "no-advice"
	extraFinding     mistake = "extra-finding" // beyond the first of a wrong program
	wrongProcess     mistake = "wrong-process" // a finding blames a correct process
	falseNote        mistake = "false-note"    // a service recovers, and gets the note moved; or a cell shows damage without proof, and nothing is damaged
	wrongLabel       mistake = "wrong-label"   // the ledger of a correct program has damage
)

// The mistakes of one cell.
const (
	falseBreak     mistake = "false-break"      // it breaks although nothing is damaged
	falseKindBreak mistake = "false-kind-break" // the same for the cell of a further kind
	missedLoss     mistake = "missed-loss"      // it passes although an order is lost or half done
	missedRepeat   mistake = "missed-repeat"
	missedAmount   mistake = "missed-amount"
	undecided      mistake = "no-decision"
)

// A score has the mistakes of a whole sweep, each with a few words.
type score map[mistake][]string

func (s score) add(m mistake, what string) {
	if m != "" {
		s[m] = append(s[m], what)
	}
}

func (s *swept) score() score {
	all := score{}
	if s.Error != "" {
		all.add(noVerdict, fmt.Sprintf("%.150q", s.Error))
	}
	if s.model.flaws() == nil {
		s.scoreCorrect(all)
	} else {
		s.scoreWrong(all)
	}
	return all
}

func (s *swept) scoreCorrect(all score) {
	if s.State() == result.Failed {
		all.add(correctFails, fmt.Sprint(s.Broken, " cells"))
	}
	if open := s.openBesideLag(); open != nil {
		all.add(correctUndecided, strings.Join(open, " "))
	}
	for i, l := range s.ledgers {
		if l.isBroken() && !breaksOrder(&s.Cells[i]) {
			all.add(wrongLabel, s.Cells[i].Name())
			break
		}
	}
}

// breaksOrder reports whether a cell feeds a record before one that it may need. A correct model may then drop it.
func breaksOrder(c *result.CellResult) bool { return c.Fault == cell.Lag && c.API == "input" }

func (s *swept) scoreWrong(all score) {
	for i, f := range s.Findings {
		if !f.Breaks {
			continue
		}
		what := fmt.Sprintf("%s=%s %s %.40q", f.Cells[0], f.Outcome, f.Mistake, f.Advice)
		all.add(s.model.mistakeIn(&s.Findings[i]), what)
		if d, isApp := s.model.(*appDesign); isApp && f.Process != "" && f.Process != d.flawedProcess() {
			all.add(wrongProcess, what)
		}
		if i > 0 {
			all.add(extraFinding, what+" after "+string(s.Findings[0].Mistake))
		}
	}
	if !s.Passed() {
		return
	}
	all.add(wrongPasses, string(s.model.flaws()[0]))
	var damaged []string
	isReported := false
	for i, l := range s.ledgers {
		if outputs := s.comparedOf(l.Damaged); len(outputs) > 0 && !breaksOrder(&s.Cells[i]) {
			damaged = append(damaged, s.Cells[i].Name())
			isReported = isReported || reportsDamage(&s.Cells[i], outputs) || s.notesDamage(outputs)
		}
	}
	if damaged != nil {
		all.add(damagePasses, damaged[0])
	}
	if damaged != nil && !isReported {
		all.add(damageUnreported, damaged[0])
	}
}

// comparedOf returns the outputs that the report lists as compared. A balance is none if the report lists its amount as not compared.
func (s *swept) comparedOf(outputs []string) (all []string) {
	for _, sink := range s.Compared {
		_, name := compare.SplitSink(sink.Name)
		isSkipped := name == s.model.word("balances") && slices.ContainsFunc(sink.Skipped, func(f compare.Skipped) bool { return f.Field == s.model.word("cents") })
		if sink.Method != compare.NotAtAll && !isSkipped && slices.Contains(outputs, name) {
			all = append(all, name)
		}
	}
	return all
}

// reportsDamage reports whether a cell has a problem in one of some outputs. One that says that the work is moved or given up denies the damage.
func reportsDamage(c *result.CellResult, outputs []string) bool {
	return slices.ContainsFunc(c.Problems, func(p result.Problem) bool {
		isNamed := func(name string) bool { return p.Sink == name || strings.Contains(p.Text, `"`+name+`"`) }
		return p.Outcome != cell.Moved && p.Outcome != cell.GivenUp && slices.ContainsFunc(outputs, isNamed)
	})
}

// mistakeIn returns what is wrong with the result of a cell, or "".
func (l *ledger) mistakeIn(c *result.CellResult) mistake {
	switch {
	case c.IsOpen && c.HasDamage() && !l.isBroken() && l.Pending == nil:
		return falseNote
	case c.IsOpen && c.HasDamage():
	case c.Breaks && !l.isBroken() && c.Kind != "":
		return falseKindBreak
	case c.Breaks && !l.isBroken():
		return falseBreak
	case c.Breaks:
	case c.Outcome == cell.Undecided:
		return undecided
	case len(l.Lost)+len(l.Half) > 0:
		return missedLoss
	case c.Fault == cell.SigtermInOutage && c.Outcome == cell.Duplicated: // the cell names the duplicate, and only a loss may break it
	case len(l.Doubled) > 0:
		return missedRepeat
	case len(l.Wrong) > 0:
		return missedAmount
	}
	return ""
}
