package main

import (
	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/spf13/pflag"
)

// schemaFlags ask for a schema registry, and give topics their schemas.
type schemaFlags struct {
	schema.Flags
	registry bool
}

func (f *schemaFlags) register(flags *pflag.FlagSet) {
	flags.BoolVar(&f.registry, "registry", false, "serve a schema registry at SCHEMA_REGISTRY_URL")
	flags.StringArrayVar(&f.Values, "schema", nil, schema.ValuesUsage)
	flags.StringArrayVar(&f.Keys, "key-schema", nil, schema.KeysUsage)
}

// options returns the options of a broker that serves its own registry, at listen unless that is "".
func (f *schemaFlags) options(listen, run string) (o []kafkatest.Option) {
	if f.registry {
		o = append(o, fencepost.Registry())
	}
	if listen != "" {
		o = append(o, fencepost.RegistryListen(listen))
	}
	for _, spec := range f.Values {
		o = append(o, fencepost.Schema(naming.InRun(spec, run)))
	}
	for _, spec := range f.Keys {
		o = append(o, fencepost.KeySchema(naming.InRun(spec, run)))
	}
	return o
}
