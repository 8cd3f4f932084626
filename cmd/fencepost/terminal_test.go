package main

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestNamesStayText gives everything that a client can name a name that would control a terminal.
func TestNamesStayText(t *testing.T) {
	const name = "a\x1b[2J\u009b\u202e\nforged"
	var log strings.Builder
	logger, err := newLog(&log, "debug", "console")
	if err != nil {
		t.Fatal(err)
	}
	logger.Sugar().Infow("a client", "id", name)
	checkText(t, "the log", log.String())

	b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.Topic("orders", 1), kafkatest.Identity("value"))
	defer http.DefaultClient.CloseIdleConnections()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.ClientID(name), kgo.ConsumerGroup(name), kgo.ConsumeTopics("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := b.Fault("drop before produce client=other"); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		record := &kgo.Record{Topic: "orders", Key: []byte(name), Value: []byte(name), Headers: []kgo.RecordHeader{{Key: name, Value: []byte(name)}}}
		if err := client.ProduceSync(t.Context(), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	client.PollFetches(t.Context())
	for _, command := range []string{"events", "records orders", "rebalance other", "faults", "verdict"} {
		for _, output := range []string{outputText, outputJSON} {
			var out strings.Builder
			run(t.Context(), append(strings.Fields(command), "--output", output, "--http", b.HTTPAddr()), &out, &out)
			checkText(t, command+" as "+output, out.String())
		}
	}
	if err := b.RemoveFault("drop before produce client=other"); err != nil {
		t.Fatal(err)
	}
}

func checkText(t *testing.T, what, out string) {
	t.Helper()
	isControl := func(r rune) bool { return r != '\n' && r != '\t' && !strconv.IsPrint(r) }
	if strings.ContainsFunc(out, isControl) || !strings.Contains(out, `\nforged`) || strings.Contains(out, "\nforged") {
		t.Errorf("%s does not have the name as text: %q", what, out)
	}
}

func TestPasswordOfHTTPIsNotPrinted(t *testing.T) {
	closed := "127.0.0.1:" + servertest.FreePort(t)
	for _, password := range []string{"hunter2", "hunter2%", "a/hunter2", "a@hunter2"} {
		var out strings.Builder
		if code := run(t.Context(), []string{"faults", "--http", "http://app:" + password + "@" + closed}, &out, &out); code != exitError || strings.Contains(out.String(), "hunter2") {
			t.Errorf("exit code %d: %s", code, &out)
		}
	}
}

func TestExplainRuleThatIsNoFileName(t *testing.T) {
	for _, rule := range []string{"drop\u00a0after\u00a0produce", "drop after produce client=" + strings.Repeat("a", 300)} {
		var out strings.Builder
		if code := run(t.Context(), []string{"explain", rule}, &out, &out); code != exitOK || !strings.HasPrefix(out.String(), "drop after produce") {
			t.Errorf("exit code %d: %s", code, &out)
		}
	}
}
