package otherserver

import "testing"

func TestNamedBroker(t *testing.T) {
	for output, want := range map[string]string{
		"cannot reach kafka:9092":                     "kafka:9092",
		"servers:kafka-1.internal:29092":              "kafka-1.internal:29092",
		"connect ECONNREFUSED ::1:9092":               "::1:9092",
		"dial tcp [::1]:9092: refused":                "[::1]:9092",
		"node -1 (localhost/0:0:0:0:0:0:0:1:9092)":    "0:0:0:0:0:0:0:1:9092",
		"[thrd:127.0.0.1:4711/bootstrap]: refused":    "127.0.0.1:4711",
		"[thrd:127.0.0.1:5000/bootstrap]: SSL failed": "",
		"connected to postgres at localhost:5432":     "",
	} {
		if got := NamedBroker(output, []string{"127.0.0.1:5000"}); got != want {
			t.Errorf("%s: got %q, want %q", output, got, want)
		}
	}
}
