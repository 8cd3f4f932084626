package main

import (
	"path/filepath"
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
	if s == nil {
		s = new(scenario.Sweep)
	}
	if len(p.Command) == 0 {
		if p.Command, p.Dir = s.Command, dir; s.CommandLine != "" {
			p.Command = process.Shell(s.CommandLine)
		}
	}
	if len(p.Command) == 0 {
		return errMissingProgram
	}
	var inputs []string
	for _, spec := range s.Input {
		if topic, name, ok := strings.Cut(spec, "="); ok && !filepath.IsAbs(name) {
			spec = topic + "=" + filepath.Join(dir, name)
		}
		inputs = append(inputs, spec)
	}
	setDefault(changed("input"), &p.Inputs, inputs)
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
	return nil
}

func setDefault[T any](given bool, flag *T, value T) {
	if !given {
		*flag = value
	}
}
