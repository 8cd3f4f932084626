package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestSubcommandSuggestion(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"faults lsit", `unknown command "lsit" for "fencepost faults"; did you mean "list"?`},
		{"faults x", `unknown command "x" for "fencepost faults"`},
		{"sweep --time 3s -- true", "unknown flag: --time; did you mean --timeout?"},
		{"sweep --progress -- true", "--progress is gone: remove it"},
		{"sweep --repeat x -- true", `invalid --repeat "x": want a whole number`},
		{"sweep --repeat 99999999999999999999 -- true", `invalid --repeat "99999999999999999999": the number is out of range`},
		{"sweep --wait 30 -- true", `invalid --wait "30": want a number with its unit, such as 90s or 5m`},
		{"sweep --retry=yes -- true", `invalid --retry "yes": want true or false`},
	} {
		var out, errors strings.Builder
		code := run(t.Context(), strings.Fields(c.args), &out, &errors)
		if got, _, _ := strings.Cut(errors.String(), "\n"); code != exitError || got != "fencepost: "+c.want {
			t.Errorf("%s: got exit code %d and %q, want %q", c.args, code, got, c.want)
		}
	}
}

func TestSuggestionAfterErrorOfBroker(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusConflict)
		io.WriteString(w, `{"error": "broker 2 is down"}`) // the test fails then
	}))
	defer api.Close()
	for args, want := range map[string]string{
		"brokers crash 2": "try: fencepost brokers, ",
		"leader orders-0": "try: fencepost brokers, ",
		"faults":          "try: fencepost faults, ",
	} {
		var out, errors strings.Builder
		code := run(t.Context(), append(strings.Fields(args), "--http", api.URL), &out, &errors)
		if got := errors.String(); code != exitError || !strings.HasPrefix(got, "fencepost: broker 2 is down\n"+want) {
			t.Errorf("%s: got exit code %d and %q, want %q", args, code, got, want)
		}
	}
}
