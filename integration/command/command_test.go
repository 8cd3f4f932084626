package command_test

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// runScript runs a shell script as the command's program.
func runScript(t testing.TB, script string, flags ...string) (code int, p *commandtest.Process) {
	t.Helper()
	return commandtest.Run(t, append(flags, "--records", "0", "--", "sh", "-c", script)...)
}

func TestCommandRunsProgram(t *testing.T) {
	t.Parallel()
	t.Run("broker in the environment", func(t *testing.T) {
		t.Parallel()
		code, p := runScript(t, `echo "$KAFKA_BOOTSTRAP_SERVERS $FENCEPOST_HTTP"`)
		kafka := p.Find(t, &p.Stderr, `Kafka at (\S+),`)[1]
		http := p.Find(t, &p.Stderr, `page and API at (http://\S+)`)[1]
		if want := kafka + " " + http + "\n"; code != 0 || p.Stdout.String() != want {
			t.Errorf("exit code %d, environment %q, want %q", code, p.Stdout.String(), want)
		}
	})
	t.Run("no HTTP address with --http off", func(t *testing.T) {
		t.Parallel()
		code, p := runScript(t, `echo "${FENCEPOST_HTTP-none}"`, "--http", "off")
		if code != 0 || p.Stdout.String() != "none\n" {
			t.Errorf("exit code %d, environment %q", code, p.Stdout.String())
		}
	})
	t.Run("standard output is the program's", func(t *testing.T) {
		t.Parallel()
		_, p := runScript(t, `echo result; echo warning >&2`)
		if p.Stdout.String() != "result\n" || !strings.Contains(p.Stderr.String(), "warning\n") {
			t.Errorf("standard output %q, standard error %q", p.Stdout.String(), p.Stderr.String())
		}
	})
	t.Run("standard input", func(t *testing.T) {
		t.Parallel()
		p := commandtest.Start(t, nil, "a line\n", commandtest.Path(t), "--records", "0", "--", "cat")
		if code := p.Wait(t); code != 0 || p.Stdout.String() != "a line\n" {
			t.Errorf("exit code %d, output %q", code, p.Stdout.String())
		}
	})
	t.Run("two brokers at once", func(t *testing.T) {
		t.Parallel()
		command := commandtest.Path(t)
		code, p := commandtest.Run(t, "--records", "0", "--", command, "--records", "0", "--", "sh", "-c", "echo $KAFKA_BOOTSTRAP_SERVERS")
		if outer := p.Find(t, &p.Stderr, `Kafka at (\S+),`)[1]; code != 0 || strings.TrimSpace(p.Stdout.String()) == outer {
			t.Errorf("exit code %d, and both serve at %s", code, outer)
		}
	})
}

var lineWithPort = regexp.MustCompile(`.*127\.0\.0\.1:.*\n`)

func TestCommandExitCode(t *testing.T) {
	t.Parallel()
	plainFile := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(plainFile, []byte("#!/bin/sh\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name    string
		args    []string
		want    int
		message string
	}{
		{"0 if no records are expected and none arrive", []string{"--records", "0", "--", "true"}, 0, "PASSED"},
		{"1 if no records arrive", []string{"--", "true"}, 1, "FAILED"},
		{"1 of verdict --final if no records arrive", []string{"--records", "0", "--", commandtest.Path(t), "verdict", "--final"}, 1, "FAILED"},
		{"the program's", []string{"--", "sh", "-c", "exit 3"}, 3, "FAILED"},
		{"1 if a fault never fired", []string{"--fault", "drop after produce", "--", "true"}, 1, "FAILED"},
		{"1 if a fault never fired and the program fails", []string{"--fault", "drop after produce", "--", "sh", "-c", "exit 3"}, 1, "FAILED"},
		{"the program's with --expect nothing", []string{"--expect", "nothing", "--fault", "drop after produce", "--", "sh", "-c", "exit 3"}, 3, "FAILED"},
		{"126 if the file is not executable", []string{"--", plainFile}, 126, "cannot run " + plainFile + ": "},
		{"126 for a directory", []string{"--", "/"}, 126, "cannot run /: "},
		{"127 for an unknown program", []string{"--", "no-such-program"}, 127, "cannot run no-such-program: "},
		{"127 for a missing file", []string{"--", "/no/such/file"}, 127, "cannot run /no/such/file: "},
		{"128 plus the signal that killed the program", []string{"--", "sh", "-c", "kill -KILL $$"}, 128 + int(syscall.SIGKILL), "FAILED"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			code, p := commandtest.Run(t, append([]string{"--seed", "42"}, c.args...)...)
			if code != c.want || !strings.Contains(p.Stdout.String()+p.Stderr.String(), c.message) {
				t.Errorf("exit code %d, want %d and %q: %s", code, c.want, c.message, p.Stderr.String())
			}
			if c.message == "PASSED" || c.message == "FAILED" {
				savedtext.Check(t, "", lineWithPort.ReplaceAllString(p.Stdout.String()+p.Stderr.String(), ""))
			}
		})
	}
}

func TestCommandWithoutRecords(t *testing.T) {
	t.Parallel()
	tier.RequireProgram(t, "bash", "bash")
	for script, name := range map[string]string{
		"true": "no connection",
		// The broker closes the connection, because four zeros are no request.
		`exec 3<>"/dev/tcp/${KAFKA_BOOTSTRAP_SERVERS/:/\/}"; printf '\0\0\0\0' >&3; cat <&3`: "no request",
		// An ApiVersions request.
		`exec 3<>"/dev/tcp/${KAFKA_BOOTSTRAP_SERVERS/:/\/}"; printf '\0\0\0\12\0\22\0\0\0\0\0\1\377\377' >&3; cat <&3`: "the rule fires",
	} {
		code, r, _ := runWithReport(t, "--fault", "disconnect before api_versions", "--", "bash", "-c", script)
		if code != 1 {
			t.Errorf("%s: exit code %d, want 1: %s", name, code, r.Text)
		}
		savedtext.Check(t, name, r.Text)
	}
}

func TestCommandUsageError(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { taken.Close() })
	busy := taken.Addr().String()
	const (
		tryHelp  = "fencepost --help"
		tryPort  = "--listen 127.0.0.1:0 for a free port"
		tryFault = "--fault 'disconnect after produce attempt=1 times=all', which loses the first acknowledgement of every batch"
	)
	for _, c := range []struct {
		name  string
		args  []string
		wrong string // a regular expression
		try   string
	}{
		{"a port in use", []string{"--listen", busy}, regexp.QuoteMeta(busy) + " is in use by another program", tryPort},
		{"an address of another machine", []string{"--listen", "192.0.2.1:0"}, `cannot listen on 192\.0\.2\.1:0: .*assign requested address`, tryPort},
		{"an address without a port", []string{"--listen", "127.0.0.1"}, `invalid address "127\.0\.0\.1": want HOST:PORT, such as 127\.0\.0\.1:9092`, tryHelp},
		{"a port that cannot be", []string{"--listen", "127.0.0.1:99999"}, `cannot listen on 127\.0\.0\.1:99999: .*port.*`, tryPort},
		{"a bad advertised address", []string{"--listen", "127.0.0.1:0=here"}, `invalid address "here": want HOST:PORT, such as 127\.0\.0\.1:9092`, tryHelp},
		{"a bad verb", []string{"--fault", "disconect after produce"}, `fault "disconect after produce", column 1: unknown action "disconect": want drop, disconnect, error CODE, nack, outage DURATION, lag DURATION, hide, crash, move, kill, pause DURATION, throttle DURATION, delay DURATION, hold or observe; did you mean "disconnect"\?`, tryFault},
		{"a bad key", []string{"--fault", "drop after produce topics=orders"}, `fault "drop after produce topics=orders", column 20: .*"topics".*did you mean "topic"\?`, tryFault},
		{"a fault twice by one name", []string{"--fault", "drop after produce name=a", "--fault", "drop before produce name=a"}, `fault .*: that name is taken by .*`, tryHelp},
		{"a bad topic", []string{"--topic", "orders:many"}, `topic "orders:many": invalid number of partitions "many": .*such as orders:3`, tryHelp},
		{"a bad name of a topic", []string{"--topic", "or/ders"}, `topic "or/ders": .*`, tryHelp},
		{"a misspelled flag", []string{"--fualt", "drop"}, `unknown flag: --fualt; did you mean --fault\?`, tryHelp},
		{"a flag of other tools", []string{"--port", "9092"}, `unknown flag: --port; did you mean --listen\?`, tryHelp},
		{"an unknown flag", []string{"--nothing"}, `unknown flag: --nothing`, tryHelp},
		{"a misspelled command", []string{"verdct"}, `unknown command "verdct"; did you mean "verdict"\?`, tryHelp},
		{"a command of other tools", []string{"logs"}, `unknown command "logs"; did you mean "events"\?`, tryHelp},
		{"serve", []string{"serve"}, `unknown command "serve": fencepost serves without a command`, tryHelp},
		{"--ready for a program", []string{"--exit-on-eof", "--", "true"}, `--ready and --exit-on-eof are for a broker without a program`, tryHelp},
		{"a program without --", []string{"true"}, `unknown command "true"; to run a program, put -- before it: fencepost -- true`, tryHelp},
		{"an unknown expectation", []string{"--expect", "the best"}, `invalid --expect "the best": want exactly-once, at-least-once or nothing`, tryHelp},
		{"an unknown identity", []string{"--identity", "name"}, `identity "name": want .*key, value, header=NAME or field=PATH.*`, tryHelp},
		{"a bad size", []string{"--memory", "much"}, `invalid --memory "much": want a size such as 512MiB or 2GB`, tryHelp},
		{"an unknown level", []string{"--log-level", "all"}, `invalid --log-level "all": want debug, info, warn or error`, tryHelp},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			code, p := commandtest.Run(t, append([]string{"--http", "off"}, c.args...)...)
			want := regexp.MustCompile(`^fencepost: ` + c.wrong + `\ntry: ` + regexp.QuoteMeta(c.try) + `\n$`)
			if code != 2 || p.Stdout.String() != "" || !want.MatchString(p.Stderr.String()) {
				t.Errorf("exit code %d, output %q, want error %s, got:\n%s", code, p.Stdout.String(), want, p.Stderr.String())
			}
		})
	}
}

// TestCommandDelayedResponse kills a producer and then the broker, which still delays the
// response.
func TestCommandDelayedResponse(t *testing.T) {
	t.Parallel()
	kcat := commandtest.Kcat(t)
	file, read := commandtest.ReportFile[report](t)
	broker, addr := commandtest.Serve(t, "--report", file, "--seed", "42", "--topic", "orders", "--fault", "delay 1h after produce times=all")
	producer := commandtest.Start(t, nil, "order\n", kcat, "-P", "-b", addr, "-t", "orders")
	consumer := commandtest.Start(t, nil, "", kcat, "-C", "-b", addr, "-t", "orders", "-o", "beginning", "-c", "1")
	if code := consumer.Wait(t); code != 0 { // the record is stored
		t.Fatalf("the consumer ended with exit code %d", code)
	}
	producer.Signal(t, syscall.SIGKILL)
	if code := broker.Signal(t, syscall.SIGTERM); code != 1 {
		t.Errorf("the broker ended with exit code %d", code)
	}
	if v := onlyTopic(t, read().Verdict); v.Seed != 42 || len(v.Findings) != 1 || v.Findings[0].Kind != verdict.Unconfirmed {
		t.Errorf("want an unconfirmed record and the seed 42:\n%s", v)
	}
}

// TestCommandOtherBroker runs a program that writes to another broker than the command's.
func TestCommandOtherBroker(t *testing.T) {
	t.Parallel()
	other := kafkatest.RunT(t)
	write := append([]string{"--", "env", "KAFKA_BOOTSTRAP_SERVERS=" + other.Addr()}, commandtest.Writer(t, "confluent-kafka", "1", "each")...)
	for _, tt := range []struct {
		flags []string
		code  int
	}{
		{nil, 1},
		{[]string{"--records", "orders=1"}, 1},
		{[]string{"--records", "0"}, 0},
	} {
		t.Run(strings.Join(tt.flags, " "), func(t *testing.T) {
			t.Parallel()
			code, r, _ := runWithReport(t, append(tt.flags, write...)...)
			if code != tt.code || (code == 1) != strings.Contains(r.Text, "KAFKA_BOOTSTRAP_SERVERS") {
				t.Errorf("exit code %d, want %d: %s", code, tt.code, r.Text)
			}
		})
	}
}

// TestCommandConfluent runs confluent-kafka while the first acknowledgement of every batch is lost.
func TestCommandConfluent(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, idempotence string
		code              int
		offsets           [3]int
	}{
		{"idempotent", "true", 0, [3]int{0, 1, 2}},
		{"not idempotent", "false", 1, [3]int{1, 3, 5}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			writer := commandtest.Writer(t, "confluent-kafka", append([]string{"3", "each", "enable.idempotence=" + tt.idempotence}, commandtest.ConfluentFastRetries...)...)
			code, r, p := runWithReport(t, append([]string{"--seed", "42", "--http", "off", "--fault", "disconnect after produce attempt=1 times=all", "--"}, writer...)...)
			var output string
			for i, offset := range tt.offsets {
				output += fmt.Sprintf("o-%d acknowledged at offset %d\n", i, offset)
			}
			if code != tt.code || p.Stdout.String() != output {
				t.Errorf("exit code %d, output:\n%s\nwant %d and:\n%s", code, p.Stdout.String(), tt.code, output)
			}
			if v := onlyTopic(t, r.Verdict); v.Counts.ResponsesLost != 3 || v.Totals[verdict.Duplicated]+int(v.Counts.Duplicates) != 3 {
				t.Errorf("want 3 lost responses and 3 retries:\n%s", v)
			}
			savedtext.Check(t, "", r.Text)
		})
	}
}

func TestCommandDemoJSON(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	code, p := commandtest.Run(t, "demo", "--output", "json")
	var v web.Verdict
	if err := json.Unmarshal([]byte(p.Stdout.String()), &v); err != nil {
		t.Fatal(err)
	}
	if orders := onlyTopic(t, v); code != 0 || !v.OK || orders.State != verdict.ExactlyOnce || orders.Counts.Records != 1000 {
		t.Errorf("exit code %d, verdict %+v", code, v)
	}
}

// TestCommandExitOnEOF kills a program that has started a broker. The test would not end if the broker
// went on, because the broker has inherited standard error.
func TestCommandExitOnEOF(t *testing.T) {
	t.Parallel()
	tier.RequireProgram(t, "bash", "bash")
	parent := commandtest.Start(t, nil, "", "bash", "-c", `coproc "$0" --ready json --exit-on-eof; cat <&"${COPROC[0]}"`, commandtest.Path(t))
	parent.Find(t, &parent.Stdout, `"bootstrap_servers":`)
	if code := parent.Signal(t, syscall.SIGKILL); code != -int(syscall.SIGKILL) {
		t.Errorf("the parent ended with code %d", code)
	}
}
