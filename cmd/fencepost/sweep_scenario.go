package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/sweep/process"
)

// applyScenario sets the flags that were not given to the values in the section sweep of the scenario file. Its paths are
// relative to the file, and so the commands run in the file's directory if the program is that of the file.
func (f *sweepFlags) applyScenario(changed func(string) bool) error {
	if f.scenario == "" {
		return nil
	}
	file, err := scenario.Read(f.scenario)
	if err != nil {
		return err
	}
	s, p, dir := file.Sweep, &f.program, filepath.Dir(f.scenario)
	f.hasSection = s != nil
	if s == nil {
		s = new(scenario.Sweep)
	}
	if len(p.Command)+len(p.Processes) == 0 {
		if p.Command, p.Dir = s.Command, dir; s.CommandLine != "" {
			p.Command = process.Shell(s.CommandLine)
		}
	}
	if len(p.Command)+len(p.Processes) == 0 {
		return errMissingProgram
	}
	f.applySweepSection(s, dir, changed)
	return nil
}

// inDir returns values whose end is a path, with that path relative to a directory. The first group of the regular expression split is what comes before the path.
func inDir(dir string, split string, values []string) (all []string) {
	for _, value := range values {
		if m := regexp.MustCompile(split).FindStringSubmatch(value); m != nil && !filepath.IsAbs(value[len(m[1]):]) {
			value = m[1] + filepath.Join(dir, value[len(m[1]):])
		}
		all = append(all, value)
	}
	return all
}

const (
	beforeInput    = `^([^=]*=)`
	beforeTemplate = `^()`
	beforeSchema   = `^([^=]*=(?:bare:)?).*\.` // a key may have a type such as long instead
	beforeStub     = `^([^=]*=stub:)`
)

func (f *sweepFlags) applySweepSection(s *scenario.Sweep, dir string, changed func(string) bool) {
	p := &f.program
	absolute, _ := filepath.Abs(dir) // because the commands may run there
	setDefault(changed("input"), &p.Inputs, inDir(dir, beforeInput, s.Input))
	setDefault(changed("template"), &p.Templates, inDir(dir, beforeTemplate, s.Template))
	setDefault(changed("schema"), &f.schemas.Values, inDir(dir, beforeSchema, s.Schema))
	setDefault(changed("key-schema"), &f.schemas.Keys, inDir(dir, beforeSchema, s.KeySchema))
	p.Dependencies = mergeByName(inDir(absolute, beforeStub, s.Dependency), p.Dependencies)
	setDefault(changed("input-format"), &p.InputFormat, s.InputFormat)
	setDefault(changed("calls"), &p.Calls, s.Calls)
	setDefault(changed("calls-key"), &p.CallsKey, s.CallsKey)
	setDefault(changed("teardown"), &p.Teardown, s.Teardown)
	setDefault(changed("signal"), &p.Signal, s.Signal)
	p.Env = mergeByName(s.Env, p.Env)
	setDefault(changed("listen"), &p.Listen, s.Listen)
	setDefault(changed("instances"), &p.Instances, s.Instances)
	setDefault(changed("wait"), &p.Wait, time.Duration(s.Wait))
	setDefault(changed("ordered"), &f.ordered, s.Ordered)
	setDefault(changed("forbid"), &f.forbid, s.Forbid)
	setDefault(changed("fail-fast"), &f.failFast, s.FailFast)
	if s.Baseline != "" {
		setDefault(changed("baseline"), &f.baseline, inDir(dir, beforeTemplate, []string{s.Baseline})[0])
	}
	setDefault(changed("repeat"), &f.repeat, s.Repeat)
	setDefault(changed("list"), &f.list, s.List)
	f.expect.setDefault(s.Expect)
	setDefault(changed("input-key"), &p.InputKey, s.InputKey)
	setDefault(changed("service"), &p.Service, s.Service)
	setDefault(changed("setup"), &p.Setup, s.Setup)
	setDefault(changed("effects"), &p.Effects, s.Effects)
	setDefault(changed("disturb"), &p.Disturb, s.Disturb)
	setDefault(changed("last"), &p.Last, s.Last)
	setDefault(changed("abort-transactions"), &p.AbortTransactions, s.AbortTransactions)
	setDefault(changed("timeout"), &p.timeout, time.Duration(s.Timeout))
	setDefault(changed("parallel"), &f.parallel, s.Parallel)
	setDefault(changed("only"), &f.only, s.Only)
	setDefault(changed("allow"), &f.allow, s.Allow)
}

// mergeByName returns the NAME=VALUE entries of a file whose names are not given, and then the given ones.
func mergeByName(file, given []string) []string {
	name := func(entry string) string { return strings.SplitN(entry, "=", 2)[0] }
	isGiven := func(entry string) bool {
		return slices.ContainsFunc(given, func(other string) bool { return name(other) == name(entry) })
	}
	return append(slices.DeleteFunc(slices.Clone(file), isGiven), given...)
}

func setDefault[T any](given bool, flag *T, value T) {
	if !given {
		*flag = value
	}
}
