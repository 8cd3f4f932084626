package main

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/recordfile"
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
	flags.StringVar(&f.InputFormat, "input-format", "", recordfile.FormatUsage)
	flags.BoolVar(&f.Service, "service", false, "the program does not end by itself; --input implies it, unless the program ends")
	flags.StringArrayVar(&f.Dependencies, "dependency", nil, "give the program a proxy to a server in a variable, as `NAME=URL`; the tables of PostgreSQL are compared; repeatable; see docs/dependencies.md")
	flags.StringArrayVar(&f.Calls, "calls", nil, "HTTP requests that match `PATTERN` are effects, such as 'POST /charges'; repeatable")
	flags.StringVar(&f.CallsKey, "calls-key", "", "requests of --calls with the same value of `HEADER` count once (default: Idempotency-Key)")
	flags.StringVar(&f.Effects, "effects", "", "`COMMAND` that prints one line for each effect outside Kafka, such as the rows of a table")
	flags.StringVar(&f.Setup, "setup", "", "`COMMAND` that runs before each run")
	flags.StringVar(&f.Teardown, "teardown", "", "`COMMAND` that runs after each run, also after Ctrl-C")
	flags.StringArrayVar(&f.Env, "env", nil, "set a variable, as `NAME=VALUE`, such as 'BROKERS={brokers}'; repeatable")
	flags.StringArrayVar(&f.Templates, "template", nil, "copy `FILE` to {dir}, with the placeholders replaced; repeatable")
	flags.StringVar(&f.Signal, "signal", "", "`COMMAND` that sends {signal} to a service that is no child of the program, as behind docker run")
	flags.DurationVar(&f.Wait, "wait", 0, "keep each run open for this time after its last input, for outputs that come late")
	flags.StringArrayVar(&f.Last, "last", nil, "`TOPIC[=FIELD]` holds updates of an aggregate: compare the last value of each key; repeatable")
	flags.BoolVar(&f.AbortTransactions, "abort-transactions", false, "abort the open transactions of a killed program instead of waiting for their timeout")
	flags.DurationVar(&f.timeout, "timeout", 0, "end a run after this time (default: 3m for a service, 1m for another program in a sweep)")
}

// options returns what a sweep and a single run take from the flags.
func (f *programFlags) options(common *commonFlags) sweep.Options {
	o := sweep.Options{Program: f.Program, Timeout: f.timeout, Secrets: common.passwords()}
	o.Schemas, o.Promises = common.schemas.Flags, common.expect.outputs
	return o
}
