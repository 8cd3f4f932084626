package main

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/spf13/pflag"
)

// programFlags describe the program of a sweep or of a single run.
type programFlags struct {
	sweep.Program
	timeout time.Duration
}

func (f *programFlags) register(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.Inputs, "input", nil, "feed a service the records of a file, as `TOPIC=FILE`; repeatable; see docs/services.md")
	flags.StringVar(&f.InputKey, "input-key", "", "take the key of each input record from the JSON `FIELD`")
	flags.BoolVar(&f.Service, "service", false, "the program does not end by itself; --input implies it, unless the program ends")
	flags.StringVar(&f.Effects, "effects", "", "`COMMAND` that prints one line for each effect outside Kafka, such as the rows of a table")
	flags.StringVar(&f.Setup, "setup", "", "`COMMAND` that runs before each run")
	flags.StringArrayVar(&f.Last, "last", nil, "`TOPIC[=FIELD]` holds updates of an aggregate: compare the last value of each key; repeatable")
	flags.BoolVar(&f.AbortTransactions, "abort-transactions", false, "abort the open transactions of a killed program instead of waiting for their timeout")
	flags.DurationVar(&f.timeout, "timeout", 0, "end a run after this time (default: 3m for a service, 1m for another program in a sweep)")
}
