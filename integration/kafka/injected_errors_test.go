package kafka

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// compareInjectedErrors compares the error that a fault rule returns for a whole request with that of Kafka's own request classes.
// To record them:
//
//	java -cp "$HOME/.cache/fencepost/kafka-4.4.0/*" integration/kafka/FailingBroker.java 19191 &
//	FENCEPOST_KAFKA_FAILING=127.0.0.1:19191 go test ./integration/kafka -run TestResponses/injected -record
func compareInjectedErrors(t *testing.T) {
	var rules []kafkatest.Option
	var scripts []script
	for _, api := range wire.APIs() {
		rules = append(rules, kafkatest.Fault("error UNKNOWN_SERVER_ERROR before "+api.SnakeName()+" times=all"))
		sc := script{name: "a failed " + api.Name, alone: true}
		for _, st := range samples([]wire.API{api}, "t") {
			sc.steps = append(sc.steps, withoutMessages(st))
		}
		scripts = append(scripts, sc)
	}
	c := &comparison{kafka: os.Getenv("FENCEPOST_KAFKA_FAILING"), policies: map[bool]string{false: kafkatest.RunT(t, rules...).Addr()}}
	c.compareFile(t, "failed_requests", scripts)
}

// withoutMessages removes the error messages from a response, because that of a fault rule names the rule.
func withoutMessages(st step) step {
	return edited(st, func(resp kmsg.Response) { clearMessages(reflect.ValueOf(resp).Elem()) })
}

func clearMessages(v reflect.Value) {
	switch v.Kind() {
	case reflect.Slice:
		for _, entry := range v.Seq2() {
			clearMessages(entry)
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			if strings.HasSuffix(field.Name, "ErrorMessage") {
				value.SetZero()
			} else if field.IsExported() {
				clearMessages(value)
			}
		}
	}
}

// TestInjectedDenials lets a fault rule return each error with which Kafka's authorizer has failed a request, and compares the
// responses.
func TestInjectedDenials(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.SASL(admin, password), kafkatest.SASL(app, password), kafkatest.ACLs(), kafkatest.Superuser(admin), kafkatest.Superuser(app))
	recorded, compared := load(t, "acls_denied"), 0
	for _, sc := range withACLs(deniedScripts) {
		var want []response
		steps := lists.Filter(sc.steps, func(st step) bool { return st.setUp })
		for i, st := range lists.Filter(sc.steps, func(st step) bool { return !st.setUp }) {
			kafka := recorded[sc.name][i]
			if denial := denialIn(kafka); denial != nil {
				api, _, _ := strings.Cut(st.name, " ")
				inject := prepareStep("add a rule", func(*scriptState) error { return b.Fault("error " + denial.Message + " before " + api) })
				remove := prepareStep("remove the rule", func(*scriptState) error { b.ClearFaults(); return nil })
				steps, want = append(steps, inject, st, remove), append(want, kafka)
			}
		}
		got, err := script{steps: steps}.play(b.Addr())
		if err != nil {
			t.Fatal(err)
		}
		for i := range got {
			for _, m := range diffResponses(want[i], got[i]) {
				if !strings.HasSuffix(m.path, "ErrorMessage") {
					t.Errorf("%q, step %d: %s\n%s", sc.name, i+1, got[i].step, m)
				}
			}
		}
		compared += len(got)
	}
	const minDenials = 250
	if compared < minDenials {
		t.Errorf("%d denials compared, want at least %d", compared, minDenials)
	}
}
