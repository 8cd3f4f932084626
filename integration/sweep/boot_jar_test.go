//go:build unix

package sweep_test

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// javaStandIn is a script that replaces java. It logs each start, and a test case can make it fail.
// examples/billing/spring has a real Boot jar.
const javaStandIn = `#!/bin/sh -e
log=$(dirname "$0")/starts
produce() { echo "$1" | %s -P -E -b "$KAFKA_BOOTSTRAP_SERVERS" -t orders -X enable.idempotence=${idempotence:-true}; }
case "$*" in
  -Djarmode=tools*) echo tool >>"$log"; cp "$3" "$6"; %s; exit ;;
  */jar-*) echo extracted >>"$log"; %s ;;
  *) echo given >>"$log" ;;
esac
produce a
`

func TestBootJar(t *testing.T) {
	t.Parallel()
	const again = "--plain-starts" // the sweep offers it when it begins again with the user's command
	for name, c := range map[string]struct {
		flags                     []string
		launcher, tool, extracted string
		starts, says              string
	}{
		"unasked":                           {starts: "tool given extracted extracted"},
		"with two runs":                     {flags: []string{"--env", "A=b", "--parallel", "1"}, starts: "tool given extracted extracted"},
		"--plain-starts":                    {flags: []string{"--plain-starts"}, starts: "given given"},
		"another launcher":                  {launcher: "PropertiesLauncher", starts: "given given"},
		"the tool fails":                    {tool: "false", starts: "tool given given"},
		"the program fails":                 {extracted: "false", starts: "tool given extracted given given", says: again},
		"a file beside the jar":             {extracted: `test -f "$(dirname "$2")/java"`, starts: "tool given extracted extracted"},
		"only a fault shows the difference": {extracted: "idempotence=false", starts: "tool given extracted extracted given given given", says: again},
		"a permanent error":                 {flags: []string{"--only", "produce/before/fatal/first", "--parallel", "1"}, starts: "tool given extracted given extracted"},
		"the program differs":               {extracted: "produce b", starts: "tool given extracted given given", says: again},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			java, jar := filepath.Join(dir, "java"), filepath.Join(dir, "app.jar")
			script := fmt.Sprintf(javaStandIn, commandtest.Kcat(t), cmp.Or(c.tool, ":"), cmp.Or(c.extracted, ":"))
			manifest := "Main-Class: org.springframework.boot.loader.launch." + cmp.Or(c.launcher, "JarLauncher") + "\r\n"
			var packed bytes.Buffer
			w := zip.NewWriter(&packed)
			err := errors.Join(w.AddFS(fstest.MapFS{"META-INF/MANIFEST.MF": {Data: []byte(manifest)}}), w.Close())
			if err := errors.Join(err, os.WriteFile(jar, packed.Bytes(), 0o600), os.WriteFile(java, []byte(script), 0o700)); err != nil {
				t.Fatal(err)
			}
			flags := append(c.flags, "--may-write", dir, "--only", "produce/after/disconnect/first", "--topic", "orders")
			r, p := sweepProcess(t, nil, flags, []string{"--", java, "-jar", jar})
			if !r.Passed() || !strings.Contains(p.Stderr.String(), c.says) || !slices.Contains(r.Command, jar) {
				t.Errorf("want a pass of the user's command that says %q, and got one of %q", c.says, r.Command)
			}
			starts, err := os.ReadFile(filepath.Join(dir, "starts"))
			if got := strings.Join(strings.Fields(string(starts)), " "); got != c.starts {
				t.Errorf("the starts are %q, want %q: %v", got, c.starts, err)
			}
			if (data{"jar"}).inAny(r.Tuned) != (c.says == "" && strings.Contains(c.starts, "extracted")) {
				t.Errorf("the report says %q", r.Tuned)
			}
		})
	}
}
