//go:build unix

package sweep_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestCheaperStarts has a program that starts a JVM, and then writes a record. The JVM prints its options.
func TestCheaperStarts(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	tier.RequireProgram(t, "java", "default-jdk-headless")
	produce := "echo a | " + commandtest.Kcat(t) + ` -P -E -b "$KAFKA_BOOTSTRAP_SERVERS" -t orders -X enable.idempotence=true`
	const failsWithoutArchive = `case $JAVA_TOOL_OPTIONS in *AtExit*) set -- ${JAVA_TOOL_OPTIONS#*AtExit=}; rm -f "$1"; exit 1; esac`
	for name, c := range map[string]struct {
		flags                []string
		java, then           string
		level, archive, says string
	}{
		"unasked":                            {level: "1", archive: `\S+\.jsa`},
		"--plain-starts":                     {flags: []string{"--plain-starts"}, level: "4"},
		"the user's variable":                {flags: []string{"--env", "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=2"}, level: "2", archive: `\S+\.jsa`},
		"the user's options":                 {java: "-XX:TieredStopAtLevel=3 -XX:+UseParallelGC", level: "3", archive: `\S+\.jsa`},
		"a JVM that rejects an option":       {then: failsWithoutArchive, level: "1", says: "--plain-starts"},
		"a JVM that rejects the archive":     {then: `case $JAVA_TOOL_OPTIONS in *SharedArchiveFile*) exit 1; esac`, level: "1", says: "--plain-starts"},
		"a JVM whose output is hidden":       {java: "2>/dev/null", then: failsWithoutArchive, level: "1", says: "--plain-starts"},
		"a script that fails with any other": {then: `test "$JAVA_TOOL_OPTIONS" = "-Djava.io.tmpdir=$TMPDIR"`, level: "4", says: "JAVA_TOOL_OPTIONS"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file, mayWrite := sharedFile(t)
			script := strings.Join([]string{"java " + c.java + " -XX:+PrintFlagsFinal -version >" + file, c.then, produce}, "\n")
			r, p := sweepProcess(t, []string{"JAVA_TOOL_OPTIONS="}, append(c.flags, mayWrite, "--only", "produce/after/disconnect/first", "--topic", "orders"), []string{"--", "sh", "-ec", script})
			options, err := os.ReadFile(file)
			if err != nil || !r.Passed() || !strings.Contains(p.Stderr.String(), c.says) {
				t.Fatalf("want a pass that says %q: %v", c.says, err)
			}
			for name, want := range map[string]string{"TieredStopAtLevel": c.level, "SharedArchiveFile": c.archive} {
				if !regexp.MustCompile(name + ` += ` + want + ` +\{`).Match(options) {
					t.Errorf("the JVM of the cell has %q, want %q", regexp.MustCompile(name+".*").Find(options), want)
				}
			}
			if said := strings.Join(r.Tuned, ""); said == "" != (c.level == "4") || strings.Contains(said, "archive") != (c.archive != "") {
				t.Errorf("the report says %q", r.Tuned)
			}
		})
	}
}

// TestInitTunesStarts has a stand-in for a JVM, which may reject the options.
func TestInitTunesStarts(t *testing.T) {
	program := service(t, "relay", "")[1]
	t.Parallel()
	for name, check := range map[string]string{
		"it needs them":   `case $JAVA_TOOL_OPTIONS in *AtExit*) exit 1 ;; *TieredStopAtLevel*) ;; *) exit 1; esac`,
		"it rejects them": `case $JAVA_TOOL_OPTIONS in *TieredStopAtLevel*) echo Picked up JAVA_TOOL_OPTIONS; exit 1; esac`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			output, _ := inProject(t, t.TempDir(), "init", "--", "sh", "-c", check+`; exec "$0" relay "$FENCEPOST_DIR"`, program)
			wantMatches(t, output, `\nREADY`)
		})
	}
}
