package command_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// With this variable the test binary is a suite of one test, which takes the steps in it.
const stepsVariable = "SUITE_STEPS"

var ignoredInSuite = []string{"*-changelog", "client=fixtures"}

// playSteps lets a new client take each step.
func playSteps(addr, steps string) error {
	plain := kgo.DisableIdempotentWrite()
	for step := range strings.FieldsSeq(steps) {
		if strings.HasSuffix(step, "-consumer") {
			return consumeOrder(addr, step == "robust-consumer")
		}
		client, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(addr), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("orders")}, map[string][]kgo.Opt{
			"plain":     {plain},
			"acks-0":    {plain, kgo.RequiredAcks(kgo.NoAck())},
			"changelog": {plain, kgo.DefaultProduceTopic("app-changelog")},
			"fixtures":  {plain, kgo.ClientID("fixtures"), kgo.RecordRetries(0)}, // it fails if it gets a fault
			"gives-up":  {plain, kgo.RecordRetries(0)},
		}[step]...)...)
		if err != nil {
			return err
		}
		if step == "ping" {
			err = client.Ping(context.Background())
		} else {
			err = client.ProduceSync(context.Background(), kgo.StringRecord(step)).FirstErr()
		}
		if step == "acks-0" { // nothing else shows that the batch has arrived
			client.AddConsumeTopics("orders")
			err = errors.Join(err, client.PollFetches(context.Background()).Err())
		}
		client.Close()
		if err != nil && step != "gives-up" {
			return err
		}
	}
	return nil
}

type runFunc func() int

func (f runFunc) Run() int { return f() }

// runAsSuite returns the exit code of the suite: under the command if that has set an address, and otherwise in RunSuite.
func runAsSuite(steps string) int {
	play := func(addr string) int {
		if err := playSteps(addr, steps); err != nil {
			fmt.Println(err)
			return 9
		}
		return 0
	}
	if addr := os.Getenv("KAFKA_BOOTSTRAP_SERVERS"); addr != "" {
		return play(addr)
	}
	return kafkatest.RunSuite(runFunc(func() int {
		b, err := kafkatest.Run(kafkatest.Topic("orders", 1))
		if err != nil {
			return 9
		}
		defer b.Close()
		return play(b.Addr())
	}), kafkatest.Ignore(ignoredInSuite[0]), kafkatest.Ignore(ignoredInSuite[1]))
}

// ask sends a request to the HTTP API, and returns the JSON of its response, if that has any.
func ask[T any](t *testing.T, b *ruleBroker, method, path, body string) (result T) {
	t.Helper()
	request, err := http.NewRequestWithContext(commandtest.Context(t), method, b.url+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && len(text) > 0 {
		err = json.Unmarshal(text, &result)
	}
	if err != nil || response.StatusCode >= http.StatusBadRequest {
		t.Fatalf("%s %s: %s %s (%v)", method, path, response.Status, text, err)
	}
	return result
}

func TestSuiteThroughEachEntrance(t *testing.T) {
	t.Parallel()
	flags := []string{"--drop-acks", "--ignore", ignoredInSuite[0], "--ignore", ignoredInSuite[1]}
	ofProcess := func(t *testing.T, steps string, argv ...string) (verdict.Result, string) {
		p := commandtest.Start(t, []string{stepsVariable + "=" + steps, "KAFKA_BOOTSTRAP_SERVERS="}, "", argv[0], argv[1:]...)
		code := p.Wait(t)
		return map[int]verdict.Result{0: verdict.ResultPassed, 1: verdict.ResultFailed, 3: verdict.ResultUndecided}[code], p.Stdout.String() + p.Stderr.String()
	}
	play := func(t *testing.T, b *ruleBroker, steps string) {
		if err := playSteps(b.addr, steps); err != nil {
			t.Fatal(err)
		}
	}
	// A verdict that waits for no reason does not end before the test's timeout.
	inOneTest := func(t *testing.T, b *ruleBroker, steps string) (web.Verdict, web.SuiteEnd) {
		ask[any](t, b, "POST", "/tests?name=first", "")
		play(t, b, steps)
		return ask[web.Verdict](t, b, "DELETE", "/tests?name=first&wait=1h", ""), ask[web.SuiteEnd](t, b, "POST", "/suite/end?wait=1m", "")
	}
	entrances := map[string]func(t *testing.T, steps string) (verdict.Result, string){
		"RunSuite": func(t *testing.T, steps string) (verdict.Result, string) { return ofProcess(t, steps, os.Args[0]) },
		"the command": func(t *testing.T, steps string) (verdict.Result, string) {
			return ofProcess(t, steps, slices.Concat([]string{commandtest.Path(t)}, flags, []string{"--topic", "orders", "--", os.Args[0]})...)
		},
		"one verdict": func(t *testing.T, steps string) (verdict.Result, string) {
			b := startCommandBroker(t, flags...)
			ask[any](t, b, "POST", "/scenario?scope=suite", "")
			play(t, b, steps)
			v := ask[web.Verdict](t, b, "GET", "/verdict?final=true&test=true", "")
			return v.Result, v.Text
		},
		"a verdict for each test": func(t *testing.T, steps string) (verdict.Result, string) {
			test, end := inOneTest(t, startCommandBroker(t, flags...), steps)
			return verdict.Worse(test.Result, end.Result), test.Text + end.Text
		},
		"a worker": func(t *testing.T, steps string) (verdict.Result, string) {
			test, part := inOneTest(t, startCommandBroker(t, flags...), steps)
			main := startCommandBroker(t, flags...)
			body, err := json.Marshal(part)
			if err != nil {
				t.Fatal(err)
			}
			ask[any](t, main, "POST", "/suite/parts", string(body))
			end := ask[web.SuiteEnd](t, main, "POST", "/suite/end", "")
			return verdict.Worse(test.Result, end.Result), test.Text + end.Text
		},
		"JUnit": func(t *testing.T, steps string) (verdict.Result, string) {
			b, main := startCommandBroker(t, flags...), startCommandBroker(t, "--drop-acks")
			ask[any](t, b, "POST", "/tests?name=first", "")
			play(t, b, steps)
			test := ask[web.Verdict](t, b, "GET", "/verdict?final=true&test=true&wait=1h", "")
			ask[any](t, b, "DELETE", "/tests", "")
			ask[any](t, main, "POST", "/suite/parts", string(ask[json.RawMessage](t, b, "GET", "/suite/parts", "")))
			end := ask[web.SuiteEnd](t, main, "POST", "/suite/end?partial=maybe", "")
			return verdict.Worse(test.Result, end.Result), test.Text + end.Text
		},
		"outside of tests": func(t *testing.T, steps string) (verdict.Result, string) {
			b := startCommandBroker(t, flags...)
			play(t, b, steps)
			_, end := inOneTest(t, b, "")
			return end.Result, end.Text
		},
	}
	for steps, want := range map[string]verdict.Result{
		"ping":                verdict.ResultPassed,
		"idempotent":          verdict.ResultPassed,
		"plain":               verdict.ResultFailed,
		"gives-up":            verdict.ResultFailed,
		"acks-0":              verdict.ResultUndecided,
		"acks-0 idempotent":   verdict.ResultPassed,
		"changelog":           verdict.ResultPassed,
		"changelog acks-0":    verdict.ResultUndecided,
		"fixtures":            verdict.ResultUndecided,
		"fixtures idempotent": verdict.ResultPassed,
		"fixtures plain":      verdict.ResultFailed,
	} {
		for name, enter := range entrances {
			t.Run(steps+"/"+name, func(t *testing.T) {
				t.Parallel()
				if got, output := enter(t, steps); got != want {
					t.Errorf("got %q, want %s:\n%s", got, want, output)
				}
			})
		}
	}
}
