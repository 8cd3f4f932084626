//go:build unix

package main

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// reportSources has the files of TestReportReplacesNoSource.
var reportSources = map[string]string{
	"in.jsonl": "a\n", "folder/1.json": "{}", "linked.json": "{}", "my app.sh": "true", "app.json": "{}", "bin/billing": "#!/bin/sh\n",
	"api.http":             "POST http://127.0.0.1:{port:web}/orders\n\n< body.json\n",
	"body.json":            "{}",
	"http-client.env.json": `{"dev": {}}`,
	"order.proto":          `syntax = "proto3"; import "item.proto"; message Order { Item item = 1; }`,
	"item.proto":           `syntax = "proto3"; message Item {}`,
	"kafka.properties":     "bootstrap.servers=127.0.0.1:1\nsecurity.protocol=SSL\nssl.ca.location=ca.pem\n",
	"ca.pem":               "a certificate",
	"data/00000001.log":    "records",
	"sub/s.yaml":           "sweep:\n  command: sh app.sh\n  input: [in=../in.jsonl]\n",
	"sub/app.sh":           "true",
	"broken.yaml":          "sweep:\n  input: [in=in.jsonl]\n  unknown: 1\n",
}

func writeReportSources(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range reportSources {
		must(errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(content), 0o700)))
	}
	must(errors.Join(os.Symlink("in.jsonl", "soft"), os.Link("in.jsonl", "hard"), os.Symlink("../linked.json", "folder/2.json"), os.Symlink("folder", "shortcut")))
	bin, err := filepath.Abs("bin")
	must(err)
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
}

func TestReportReplacesNoSource(t *testing.T) {
	const both, onlySweep, onlySingle = "sweep,", "sweep", ""
	const replaces = "would replace"
	for _, c := range []struct{ commands, report, args, want string }{
		{both, "in.jsonl", "--input|in=in.jsonl", "--report in.jsonl would replace in.jsonl, a file of --input: write the report to another file"},
		{both, "sub/../in.jsonl", "--input|in=./in.jsonl", replaces},
		{both, "soft", "--input|in=in.jsonl", replaces},
		{both, "in.jsonl", "--input|in=soft", replaces},
		{both, "hard", "--input|in=in.jsonl", replaces},
		{both, "folder/1.json", "--input|in=folder", "is in the folder of --input"},
		{both, "shortcut/new.json", "--input|in=folder", "is in the folder of --input"},
		{both, "linked.json", "--input|in=folder", replaces},
		{both, "app.json", "--env-file|app.json", replaces},
		{both, "app.json", "--env|CONFIG=app.json", replaces},
		{both, "app.json", "--template|app.json", replaces},
		{both, "my app.sh", "--dependency|API=stub:my app.sh", replaces},
		{both, "ca.pem", "--dependency|DB=postgres://127.0.0.1:1/shop?sslrootcert=ca.pem&user=a", replaces},
		{both, "order.proto", "--schema|in=bare:order.proto:Order", replaces},
		{both, "item.proto", "--key-schema|in=order.proto", replaces},
		{both, "ca.pem", "--tls|app.json,ca.pem", replaces},
		{both, "ca.pem", "--tls|auto|--tls-client-ca|ca.pem", replaces},
		{both, "kafka.properties", "--upstream-config|kafka.properties", replaces},
		{both, "ca.pem", "--upstream-config|kafka.properties", replaces},
		{both, "sub/s.yaml", "--scenario|sub/s.yaml", replaces},
		{both, "my app.sh", "--setup|cd . && sh 'my app.sh'", replaces},
		{both, "my app.sh", "--|sh|my app.sh", replaces},
		{both, "app.json", "--|true|--config=app.json", replaces},
		{both, "bin/billing", "--|billing", replaces},
		{onlySweep, "app.json", "--baseline|app.json", replaces},
		{onlySweep, "app.json", "--response|API=app.json", replaces},
		{onlySweep, "api.http", "--requests|api.http", replaces},
		{onlySweep, "body.json", "--requests|api.http", replaces},
		{onlySweep, "http-client.env.json", "--requests|api.http", replaces},
		{onlySweep, "sub/app.sh", "--process|worker=sh sub/app.sh|--", replaces},
		{onlySweep, "sub/app.sh", "--scenario|sub/s.yaml|--", replaces},
		{onlySweep, "in.jsonl", "--scenario|sub/s.yaml", replaces},
		{onlySweep, "in.jsonl", "--scenario|broken.yaml", "unknown"},
		{onlySingle, "run.html", "--records|0", "--report run.html: only fencepost sweep writes HTML and JUnit XML; want a name such as run.txt or run.json"},
		{onlySingle, "run.XML", "--records|0", "only fencepost sweep writes"},
		{onlySingle, "data/00000001.log", "--data|data", replaces},
	} {
		for command := range strings.SplitSeq(c.commands, ",") {
			t.Run(command+" "+c.report+" "+c.args, func(t *testing.T) {
				writeReportSources(t)
				args := append(strings.Fields(command), "--report", c.report)
				args = append(args, strings.Split(c.args, "|")...)
				if !strings.Contains(c.args+"|", "--|") {
					args = append(args, "--may-write", ".", "--", "touch", "started")
				}
				if code, _, stderr := runCommand(t, args...); code != 2 || !strings.Contains(stderr, c.want) {
					t.Errorf("exit code %d: %s", code, stderr)
				}
				for name, want := range reportSources {
					if got, err := os.ReadFile(name); string(got) != want {
						t.Errorf("%s has %q: %v", name, got, err)
					}
				}
				if _, err := os.Stat("started"); err == nil {
					t.Error("the program was started")
				}
			})
		}
	}
}

func TestReportReplacesOtherFiles(t *testing.T) {
	writeReportSources(t)
	for _, report := range []string{"app.json", "sub/app.sh", os.DevNull} {
		code, _, stderr := runCommand(t, "--report", report, "--records", "0", "--", "sh", "-c", "ls . sub >"+os.DevNull)
		if got, _ := os.ReadFile(report); code != 0 || report != os.DevNull && string(got) == reportSources[report] {
			t.Errorf("%s has %q, exit code %d: %s", report, got, code, stderr)
		}
	}
}

func TestReportIsJSONByName(t *testing.T) {
	t.Chdir(t.TempDir())
	code, _, stderr := runCommand(t, "--report", "run.json", "--records", "0", "--", "true")
	if got, _ := os.ReadFile("run.json"); code != 0 || !json.Valid(got) {
		t.Errorf("got %q, exit code %d: %s", got, code, stderr)
	}
}
