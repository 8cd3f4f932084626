package main

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/spf13/pflag"
)

// applyScenario sets the flags that were not given to the values in the section sweep of the scenario file. Its paths are
// relative to the file, and so the commands run in the file's directory if the program is that of the file.
func (f *sweepFlags) applyScenario(flags *pflag.FlagSet) error {
	if f.scenario == "" {
		return nil
	}
	file, err := scenario.Read(f.scenario)
	if err != nil {
		return err
	}
	s, p, dir := file.Sweep, &f.program, filepath.Dir(f.scenario)
	f.hasSection = s != nil
	if f.hasProgram() {
		delete(s, "process")
	} else if line, isLine := s["command"].(string); isLine {
		p.Command, p.Dir = process.Shell(line), dir
	} else {
		p.Command, p.Dir = s.Texts("command"), dir
	}
	for _, key := range p.Flags() {
		values := s.Texts(key.Name)
		for i, value := range values {
			values[i] = key.InDir(dir, value)
		}
		if err := applyKey(flags.Lookup(key.Name), values, key.ByName); err != nil {
			return err
		}
	}
	if !f.hasProgram() {
		return errMissingProgram
	}
	return nil
}

func (f *sweepFlags) hasProgram() bool { return len(f.program.Command)+len(f.program.Processes) > 0 }

// applyKey gives a flag the values of its key, unless the command line overrides them. The flag does not count as given afterwards.
func applyKey(flag *pflag.Flag, values []string, byName bool) error {
	switch value := flag.Value.(type) {
	case *expectFlag:
		value.setDefault(values)
		return nil
	case pflag.SliceValue:
		if byName {
			return value.Replace(mergeByName(values, value.GetSlice()))
		} else if !flag.Changed {
			return value.Replace(values)
		}
	}
	if flag.Changed || len(values) == 0 {
		return nil
	}
	return flag.Value.Set(values[0])
}

// mergeByName returns the NAME=VALUE entries of a file whose names are not given, and then the given ones.
func mergeByName(file, given []string) []string {
	name := func(entry string) string { return strings.SplitN(entry, "=", 2)[0] }
	isGiven := func(entry string) bool {
		return slices.ContainsFunc(given, func(other string) bool { return name(other) == name(entry) })
	}
	return append(slices.DeleteFunc(slices.Clone(file), isGiven), given...)
}
