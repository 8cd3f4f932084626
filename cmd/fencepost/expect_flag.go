package main

import (
	"cmp"
	"strings"
)

// expectFlag is the value of --expect: the promise for all outputs, and others for single ones.
type expectFlag struct {
	all     string   // "" if it is not given
	outputs []string // OUTPUT=PROMISE
}

// String returns the promise for all outputs.
func (f *expectFlag) String() string { return cmp.Or(f.all, expectExactlyOnce) }

// Type is that of a flag with a text.
func (f *expectFlag) Type() string { return "string" }

// Set takes PROMISE or OUTPUT=PROMISE. The commands check it.
func (f *expectFlag) Set(value string) error {
	if strings.Contains(value, "=") || value == "" {
		f.outputs = append(f.outputs, value)
	} else {
		f.all = value
	}
	return nil
}

// setDefault takes the promise for all outputs from a scenario file unless it is given, and likewise those for single ones.
func (f *expectFlag) setDefault(values []string) {
	var file expectFlag
	for _, value := range values {
		file.Set(value) // it does not fail
	}
	f.all = cmp.Or(f.all, file.all)
	if len(f.outputs) == 0 {
		f.outputs = file.outputs
	}
}

// GetSlice returns the values as they can be given again.
func (f *expectFlag) GetSlice() []string {
	if f.all == "" {
		return f.outputs
	}
	return append([]string{f.all}, f.outputs...)
}
