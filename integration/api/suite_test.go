package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

const suiteRule = "error REQUEST_TIMED_OUT after produce attempt=1 times=all"

// playSuite takes steps, each an action of a client or the path and body of a POST. It returns the response to a last GET.
func playSuite(t *testing.T, options []kafkatest.Option, steps []string, get string) []byte {
	t.Helper()
	b, err := kafkatest.Run(append(options, fencepost.HTTP("127.0.0.1:0"))...)
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	for _, step := range steps {
		if path, body, _ := strings.Cut(step, " "); path[0] == '/' {
			call(t, b, "POST", path, body)
		} else if err := actInSuite(t, b, step); err != nil {
			t.Fatal(err)
		}
	}
	response, err := http.Get("http://" + b.HTTPAddr() + get)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return body
}

func actInSuite(t *testing.T, b *kafkatest.Broker, action string) error {
	options := []kgo.Opt{kgo.SeedBrokers(b.Bootstrap()), kgo.AllowAutoTopicCreation(), kgo.DisableClientMetrics()}
	if action == "acks-0" {
		options = append(options, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck()))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	switch action {
	case "twice":
		return errors.Join(actInSuite(t, b, "produce"), actInSuite(t, b, "produce"))
	case "produce", "acks-0":
		return client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr()
	case "producer-id":
		_, _, err := client.ProducerID(t.Context())
		return err
	}
	return client.Ping(t.Context())
}

func TestSuiteVerdict(t *testing.T) {
	const test, class, suite = "/scenario?scope=test ", "/scenario?scope=class ", "/scenario?scope=suite "
	const quiet, unused, wayOut, unfired, stored = "quiet", "unused", "records: 0", "unfired", "stored"
	for name, c := range map[string]struct {
		steps []string
		ok    bool
		want  string
	}{
		"no scenario":                {[]string{"ping"}, true, quiet},
		"rule of the flags":          {[]string{test, "ping"}, true, quiet},
		"rule of a class":            {[]string{class + "faults: [drop after produce]", "ping"}, true, quiet},
		"rule of a class misses":     {[]string{class + "faults: [delay 1ms after produce topic=x]", "produce"}, false, unfired},
		"own rule":                   {[]string{test + "faults: [" + suiteRule + "]", "ping"}, false, unfired},
		"own rule has fired":         {[]string{test + "faults: [delay 1ms after api_versions]", "ping"}, false, wayOut},
		"added rule":                 {[]string{test, "/faults " + suiteRule, "ping"}, false, unfired},
		"added rule fires":           {[]string{test, "/faults delay 1ms after produce attempt=1", "produce"}, true, stored},
		"own observer":               {[]string{test + "faults: [observe before produce]", "ping"}, true, quiet},
		"observer of a class misses": {[]string{class + "faults: [observe before produce topic=x]", "produce"}, true, stored},
		"own count":                  {[]string{test + "topics: [{name: orders, records: 1}]", "ping"}, false, "orders"},
		"strict":                     {[]string{test + "strict: true", "ping"}, false, wayOut},
		"producer id":                {[]string{test, "producer-id"}, false, wayOut},
		"producer id of a past test": {[]string{test, "producer-id", test, "ping"}, true, quiet},
		"client of a past test":      {[]string{test, "ping", test}, false, wayOut},
		"start of an application":    {[]string{"ping", "/scenario?scope=test&when=before-test"}, true, quiet},

		"global setup without a client":    {nil, true, unused},
		"suite without a client":           {[]string{suite}, true, unused},
		"suite with an idle producer":      {[]string{suite, "producer-id"}, true, quiet},
		"suite with its own rule":          {[]string{suite + "faults: [drop after produce]"}, false, unfired},
		"strict suite":                     {[]string{suite + "strict: true"}, false, wayOut},
		"test of a class without a client": {[]string{class}, true, unused},
		"test of a class with a producer":  {[]string{class, "producer-id"}, false, wayOut},
		"rule of a class without a client": {[]string{class + "faults: [drop after produce]"}, false, wayOut},
	} {
		t.Run(name, func(t *testing.T) {
			body := playSuite(t, []kafkatest.Option{kafkatest.Fault(suiteRule)}, c.steps, "/verdict?final=true&test=true")
			var v web.Verdict
			err := json.Unmarshal(body, &v)
			hasReason := strings.Contains(v.Text, c.want)
			switch c.want {
			case quiet, unused:
				hasReason = len(v.Warnings) == 1
				savedtext.Check(t, "warning", strings.Join(v.Warnings, "\n"))
			case unfired:
				hasReason = len(v.Unfired) > 0
			case stored:
				hasReason = v.State == kafkatest.ExactlyOnce && v.Stored()
			}
			if err != nil || v.OK != c.ok || !hasReason {
				t.Errorf("got %s (%v), want ok %v and %q", body, err, c.ok, c.want)
			}
		})
	}
}

// Equal records count after a delay, and after a rule of the test. They do not after a cured rule of the suite.
func TestVerdictOfSharedRules(t *testing.T) {
	const test, class = "/scenario?scope=test ", "/scenario?scope=class "
	for name, c := range map[string]struct {
		flag  kafkatest.Option
		steps []string
		want  string
	}{
		"global setup":       {dropAcks, []string{"twice"}, `"suite":{"hits":2,"retries":2,`},
		"only acks=0":        {dropAcks, []string{"acks-0"}, "acks=all"},
		"each test":          {dropAcks, []string{test, "produce", test, "twice"}, `"suite":{"hits":2,"retries":2,"untested":0}`},
		"a reset":            {dropAcks, []string{"/scenario", "twice"}, `"hits":2`},
		"a rule of --fault":  {kafkatest.Fault("nack after produce times=all"), []string{test, "twice"}, `"result":"passed"`},
		"a delay of --fault": {kafkatest.Fault("delay 1ms after produce"), []string{test, "twice"}, `"result":"undecided"`},
		"own rule":           {dropAcks, []string{test + "faults: [nack after produce times=all]", "twice"}, `"result":"undecided"`},
		"added rule":         {dropAcks, []string{test, "/faults nack after produce times=all", "twice"}, `"result":"undecided"`},
		"rule of a class":    {dropAcks, []string{class + "faults: [nack after produce times=all]", "twice"}, `"result":"undecided"`},
	} {
		t.Run(name, func(t *testing.T) {
			var got bytes.Buffer
			err := json.Compact(&got, playSuite(t, []kafkatest.Option{c.flag}, c.steps, "/verdict?final=true&test=true"))
			isUndecided := strings.Contains(got.String(), `"result":"undecided"`)
			if err != nil || !strings.Contains(got.String(), c.want) || c.steps[0] == "acks-0" && !isUndecided {
				t.Errorf("got %s (%v), want %s", &got, err, c.want)
			}
		})
	}
}

// Without a rule of the flags, a broker is probably that of one test, which is meant to use it.
func TestUnusedBrokerWithoutRules(t *testing.T) {
	for _, steps := range [][]string{nil, {"/scenario?scope=suite"}, {"/scenario?scope=class"}} {
		var v web.Verdict
		if err := json.Unmarshal(playSuite(t, nil, steps, "/verdict?final=true&test=true"), &v); err != nil || v.OK {
			t.Errorf("%q: got %+v (%v), want a failure", steps, v, err)
		}
	}
}

func TestSuiteWarnings(t *testing.T) {
	const test, none = "/scenario?scope=test ", "[]"
	rule, topic := kafkatest.Fault("delay 1ms after produce"), kafkatest.Topic("orders", 3)
	for name, c := range map[string]struct {
		flag  kafkatest.Option
		steps []string
		want  string
	}{
		"rule fires in one test":   {rule, []string{test, test, "produce", test}, none},
		"rule fires in none":       {rule, []string{test, "ping"}, "delay 1ms after produce"},
		"tests have other rules":   {rule, []string{test + "faults: [delay 2ms after produce]", "produce"}, "delay 1ms after produce"},
		"scenario without a scope": {rule, []string{"/scenario", "produce"}, "delay 1ms after produce"},
		"observer counts nothing":  {kafkatest.Fault("observe before produce"), []string{test, "ping"}, none},
		"topic is deleted":         {topic, []string{test}, "--topic orders"},
		"topic is changed":         {topic, []string{test + "topics: [orders]"}, "--topic orders"},
		"topic stays":              {topic, []string{"/scenario?scope=test&when=before-test"}, none},
		"count":                    {kafkatest.ExpectRecords("orders", 2), []string{test}, "--records orders=2"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := playSuite(t, []kafkatest.Option{c.flag}, c.steps, "/warnings"); !strings.Contains(string(got), c.want) {
				t.Errorf("got %s, want %q", got, c.want)
			}
		})
	}
}
