//go:build ignore

// The check of the released surface compiles this file as a part of cmd/fencepost. If FENCEPOST_SURFACE is set, the command
// prints that surface and ends.
package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"
)

func init() {
	switch os.Getenv("FENCEPOST_SURFACE") {
	case "command", "command in brief":
		root := newRoot()
		root.InitDefaultCompletionCmd()
		root.InitDefaultVersionFlag()
		probeCommand("fencepost", root)
		os.Exit(0)
	case "report":
		probeExit(probeReport())
	case "metrics":
		probeExit(probeMetrics())
	}
}

func probeExit(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// probeReport prints the fields of a sweep's JSON report with their types: those that each report has, and all that a result may have.
func probeReport() error {
	var text bytes.Buffer
	var fields map[string]any
	if err := errors.Join(report.Write(&text, probeResult(sweep.Run), report.JSON, report.Style{}), json.Unmarshal(text.Bytes(), &fields)); err != nil {
		return err
	}
	for name := range fields {
		fmt.Printf(".%s is always there\n", name)
	}
	probeJSON("", reflect.TypeOf(probeResult(sweep.Run)).Elem())
	return nil
}

// probeResult returns an empty result of a sweep. It does not name the type, whose package differs between commits.
func probeResult[R any](func(context.Context, sweep.Options) (*R, error)) *R { return new(R) }

func probeJSON(path string, t reflect.Type) {
	switch kind := t.Kind(); {
	case t.Implements(reflect.TypeFor[encoding.TextMarshaler]()), kind == reflect.String:
		fmt.Println(path + ": string")
	case kind == reflect.Bool:
		fmt.Println(path + ": boolean")
	case kind == reflect.Pointer:
		probeJSON(path, t.Elem())
	case kind == reflect.Slice, kind == reflect.Array:
		probeJSON(path+"[]", t.Elem())
	case kind == reflect.Map:
		probeJSON(path+".*", t.Elem())
	case kind == reflect.Struct:
		for f := range t.Fields() {
			switch name, _, _ := strings.Cut(f.Tag.Get("json"), ","); {
			case f.Anonymous && name == "":
				probeJSON(path, f.Type)
			case f.IsExported() && name != "-":
				probeJSON(path+"."+cmp.Or(name, f.Name), f.Type)
			}
		}
	default:
		fmt.Println(path + ": number")
	}
}

func probeCommand(path string, cmd *cobra.Command) {
	fmt.Println(path)
	for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
		flags.VisitAll(func(f *pflag.Flag) { probeFlag(path, f) })
	}
	for _, sub := range cmd.Commands() {
		for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
			probeCommand(path+" "+name, sub)
		}
	}
}

func probeFlag(command string, f *pflag.Flag) {
	flag := command + " --" + f.Name
	if f.NoOptDefVal == "" {
		fmt.Println(flag, "VALUE")
	} else {
		fmt.Println(flag)
	}
	if f.Shorthand != "" {
		fmt.Println(flag, "is -"+f.Shorthand)
	}
	if _, ok := f.Value.(pflag.SliceValue); ok {
		fmt.Println(flag, "is repeatable")
	}
	if values, _ := pflag.UnquoteUsage(f); strings.Contains(f.Usage, "`") {
		for value := range strings.SplitSeq(values, "|") {
			if value != "" && value == strings.ToLower(value) { // others are placeholders, such as FILE
				fmt.Println(flag, value)
			}
		}
	}
	if os.Getenv("FENCEPOST_SURFACE") != "command in brief" { // a released value may now be listed anywhere in the text
		for _, word := range regexp.MustCompile(`[\w-]+`).FindAllString(f.Usage, -1) {
			fmt.Println(flag, word)
		}
	}
}

// probeMetrics prints the metrics and labels of a broker with a record, a fault rule and a finding, so that each metric has a value.
func probeMetrics() error {
	b, err := fencepost.Run(fencepost.HTTP("127.0.0.1:0"), fencepost.Topic("orders", 1),
		fencepost.ExpectRecords("orders", 0), fencepost.Fault("delay 1ms before produce"))
	if err != nil {
		return err
	}
	defer b.Close()
	cl, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	err = cl.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr()
	cl.Close()
	if err != nil {
		return err
	}
	b.Finish(ctx)
	response, err := http.Get("http://" + b.HTTPAddr() + "/metrics")
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	for _, m := range regexp.MustCompile(`(?m)^# TYPE (fencepost_\w+) (\w+)`).FindAllSubmatch(text, -1) {
		fmt.Printf("%s: %s\n", m[1], m[2])
	}
	for _, m := range regexp.MustCompile(`(?m)^(fencepost_\w+)\{(.*)\}`).FindAllSubmatch(text, -1) {
		for _, label := range regexp.MustCompile(`(\w+)="[^"]*"`).FindAllSubmatch(m[2], -1) {
			fmt.Printf("%s{%s}\n", m[1], label[1])
			if string(label[1]) == "outcome" { // the values of other labels depend on the run
				fmt.Printf("%s{%s}\n", m[1], label[0])
			}
		}
	}
	return err
}
