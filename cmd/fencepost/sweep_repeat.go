package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/spf13/pflag"
)

// notRepeated are the flags that choose cells or say where the report goes.
var notRepeated = []string{"only", "allow", "shard", "output", "report", "progress", "exit-on-eof", "forbid", "fail-fast", "quick", "baseline", "verbose"}

// repeatCommand returns the command that repeats a finding: a sweep of some of its cells if outputs are compared, otherwise a
// single run with the rule of its first cell.
func (f *sweepFlags) repeatCommand(flags *pflag.FlagSet, args []string, r *result.Result, finding *result.Finding) []string {
	c := r.Cell(finding)
	isCompared := len(r.Compared) > 0 && (f.program.Managed() || c.Problems[0].Verdict == "")
	needsSweep := f.program.Requests != "" || len(f.program.Processes) > 0 || f.program.Outage > 0 // a single run lacks these flags
	// A single run is not confined, so it would reach what the sweep has refused.
	wasRefused := slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Name == note.Refused })
	// A single run works in the user's folder, so it would change what the runs have changed in their copies.
	needsGuard := wasRefused || r.ChangesFiles
	// The single run gets --records, which would turn what is undecided into a failure.
	isUnproven := finding.IsOpen || finding.ForbiddenBy != ""
	if isCompared || isUnproven || needsSweep || needsGuard || f.hasSection || r.Attached {
		return sweepWords(slices.Concat(repeatFlags(r.RepeatOf(finding)), givenFlags(flags, notRepeated...)), args)
	}
	words := append([]string{"fencepost", "--seed", fmt.Sprint(r.Seed)}, givenFlags(flags, slices.Concat(notRepeated, []string{"seed", "records", "parallel", "delay", "instances", "repeat", "plain-starts", "max-kinds", "confine", "may-connect", "may-write"})...)...)
	if len(r.TwoPartitions) > 0 {
		words = append(words, "--partitions", "2")
	}
	for _, topic := range slices.Sorted(maps.Keys(r.Workload.Records)) {
		if !strings.Contains(topic, r.RunName) { // else the topic has another name in each run
			words = append(words, "--records", fmt.Sprintf("%s=%d", topic, r.Workload.Records[topic]))
		}
	}
	return slices.Concat(words, []string{"--fault", c.Rule, "--"}, args)
}

// outageCommand returns the sweep of some cells with a longer outage. It keeps the flags that say what may break.
func outageCommand(flags *pflag.FlagSet, args, only []string, outage time.Duration) []string {
	given := givenFlags(flags, "only", "outage", "shard", "quick", "output", "report", "progress", "exit-on-eof")
	return sweepWords(slices.Concat(repeatFlags(result.Repeat{Only: only}), []string{"--outage", text.Duration(outage)}, given), args)
}

// answerCommand returns the whole sweep again, with the flags of an answer.
func answerCommand(flags *pflag.FlagSet, args, answer []string) []string {
	return sweepWords(append(answer, givenFlags(flags, "output", "progress", "exit-on-eof")...), args)
}

func sweepWords(flags, args []string) []string {
	words := append([]string{"fencepost", "sweep"}, flags...)
	if len(args) > 0 {
		words = slices.Concat(words, []string{"--"}, args)
	}
	return words
}

func repeatFlags(repeat result.Repeat) (words []string) {
	for _, name := range repeat.Only {
		words = append(words, "--only", name)
	}
	for _, name := range repeat.Forbid {
		words = append(words, "--forbid", name)
	}
	return words
}

// givenFlags returns the flags of the command line, without passwords.
func givenFlags(flags *pflag.FlagSet, except ...string) (words []string) {
	flags.Visit(func(flag *pflag.Flag) {
		values := []string{flag.Value.String()}
		if list, ok := flag.Value.(interface{ GetSlice() []string }); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			switch user, _, hasPassword := strings.Cut(value, ":"); {
			case slices.Contains(except, flag.Name):
			case flag.NoOptDefVal == value && value != "":
				words = append(words, "--"+flag.Name)
			case flag.NoOptDefVal != "":
				words = append(words, "--"+flag.Name+"="+value)
			case flag.Name == "sasl" && hasPassword:
				words = append(words, "--sasl", user+":PASSWORD")
			default:
				words = append(words, "--"+flag.Name, value)
			}
		}
	})
	return words
}

// GetSlice returns the values as they can be given again.
func (f *recordsFlag) GetSlice() (values []string) {
	for _, topic := range slices.Sorted(maps.Keys(f.topics)) {
		values = append(values, fmt.Sprintf("%s=%d", topic, f.topics[topic]))
	}
	if f.none {
		values = append(values, "0")
	}
	return values
}
