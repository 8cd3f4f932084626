package main

import (
	"encoding/json"
	"io"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/spf13/cobra"
)

// An outputFlag is the flag --output of a command that needs no running broker.
type outputFlag string

func (f *outputFlag) register(cmd *cobra.Command) {
	cmd.Flags().StringVar((*string)(f), "output", outputText, "print `text|json`")
}

// check returns an error for an invalid value. So does print, but a command that takes long checks it first.
func (f *outputFlag) check() error {
	return checkChoice("--output", string(*f), outputText, outputJSON)
}

// print prints a value as JSON, or its text.
func (f *outputFlag) print(cmd *cobra.Command, v any, lines string) error {
	if err := f.check(); err != nil {
		return err
	}
	if *f == outputJSON {
		return json.NewEncoder(text.JSONWriter{Writer: cmd.OutOrStdout()}).Encode(v)
	}
	_, err := io.WriteString(cmd.OutOrStdout(), text.PrintableLines(lines))
	return err
}
