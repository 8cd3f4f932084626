package main

import (
	"time"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/flagtable"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/spf13/pflag"
)

// declare adds a flag of the table to a command.
func declare(flags *pflag.FlagSet, f flagtable.Flag) {
	switch field := f.Field.(type) {
	case *string:
		flags.StringVar(field, f.Name, "", f.Usage)
	case *[]string:
		flags.StringArrayVar(field, f.Name, nil, f.Usage)
	case *bool:
		flags.BoolVar(field, f.Name, f.IsOn, f.Usage)
	case *int:
		flags.IntVar(field, f.Name, 0, f.Usage)
	case *time.Duration:
		flags.DurationVar(field, f.Name, 0, f.Usage)
	}
	setGroup(flags, f.Group, f.Name)
}

// applyMachine lets FENCEPOST_CONFINE=false turn confinement off. It wins over a scenario file, and --confine on the command line wins over both.
func applyMachine(confines *bool, flags *pflag.FlagSet) error {
	isOn, err := confine.IsOnHere()
	if !isOn && !flags.Changed("confine") {
		*confines = false
	}
	return err
}

// addTo returns the options of a sweep or a single run, with what they take from the flags of the broker.
func (f *commonFlags) addTo(o sweep.Options) sweep.Options {
	o.Secrets = append(f.passwords(), configs.Secrets(f.brokerConfigs)...)
	o.Schemas, o.Promises = f.schemas.Flags, f.expect.outputs
	return o
}
