package dependency

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, text string, options Options) *Server {
	t.Helper()
	spec, err := Parse(text)
	check(t, err)
	s, err := Open(t.Context(), spec, options)
	check(t, err)
	t.Cleanup(func() { check(t, s.Close()) })
	return s
}

func start(t *testing.T, s *Server, run Run) *Proxy {
	t.Helper()
	p, err := s.Start(t.Context(), run)
	check(t, err)
	t.Cleanup(func() { check(t, p.Close()) })
	check(t, Link(t.Context(), []*Proxy{p}))
	own, _ := p.Addresses()
	for _, a := range own {
		if !a.Addr().IsLoopback() {
			t.Errorf("the proxy listens on %s", a)
		}
	}
	return p
}

// carrying returns a Run.Carries for input records that each have one word.
func carrying(words ...string) func([][]byte) Carries {
	return func(values [][]byte) (c Carries) {
		for i, word := range words {
			if slices.ContainsFunc(values, func(v []byte) bool { return bytes.Contains(v, []byte(word)) }) {
				c.Inputs = append(c.Inputs, i)
			}
		}
		return c
	}
}

func TestParse(t *testing.T) {
	for _, c := range []struct {
		url     string
		kind    Kind
		secrets []string
	}{
		{"postgres://ana:p%40ss@localhost/billing", "PostgreSQL", []string{"p%40ss", "p@ss"}},
		{"postgresql:///billing?host={dir}", "PostgreSQL", nil},
		{"postgresql+psycopg://localhost/billing", "PostgreSQL", nil},
		{"jdbc:postgresql://[::1]:5432/billing?user=ana&password=pw&sslkey=file", "PostgreSQL", []string{"pw"}},
		{"jdbc:mysql://localhost/shop?user=ana&password=pw", "MySQL", []string{"pw"}},
		{"jdbc:mariadb://localhost:3307/shop", "MySQL", nil},
		{"mysql+pymysql://ana:pw@localhost/shop", "MySQL", []string{"pw"}},
		{"https://localhost/v1?api_key=k1", HTTP, []string{"k1"}},
		{"stub", HTTP, nil},
		{"stub:{dir}/charge.json", HTTP, nil},
		{"redis://:pw@127.0.0.1:{port:cache}/0", TCP, []string{"pw"}},
		{"jdbc:sqlserver://localhost:1433;databaseName=billing", TCP, nil},
		{"localhost:2525", TCP, nil},
	} {
		s, err := Parse("NAME=" + c.url)
		if err != nil || s != (Spec{"NAME", c.url}) || s.Kind() != c.kind || !slices.Equal(s.Secrets(), c.secrets) {
			t.Errorf("%s: %+v of kind %s with secrets %q, error %v", c.url, s, s.Kind(), s.Secrets(), err)
		}
	}
	for text, want := range map[string]string{
		"postgres://ana:s3cret@localhost/billing?sslmode=disable": "want NAME=URL",
		"A-B=stub": "want NAME=URL",
		"DB=":      "missing URL",
		"DB=stub:": "missing file",
		"DB=postgres://ana:s3cret/x@localhost/billing": "cannot read the URL",
		"DB=postgres://ana:12/s3cret@localhost/db":     "cannot read the URL",
		"DB=postgres://ana:s3cret%@localhost/billing":  "cannot read the URL",
		"DB=postgres://ana:s3cret@a,b/billing":         "several servers",
		"DB=host=localhost password=s3cret":            "not a list of settings",
		"DB=Host=localhost;Password=s3cret":            "not a list of settings",
		"DB=User ID=ana;Password=s3cret;Server=a,b":    "not a list of settings",
		"DB=redis://:s3cret@localhost:70000":           "invalid port",
		"DB=other://:s3cret@localhost":                 "no host or no port",
		"DB=localhost":                                 "no host or no port",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: error %v, want %q and no password", text, err, want)
		}
	}
}

func TestServerThatIsDown(t *testing.T) {
	defer func(d time.Duration) { startTimeout = d }(startTimeout)
	startTimeout = 100 * time.Millisecond
	address := "127.0.0.1:" + servertest.FreePort(t)
	for _, scheme := range []string{"postgres", "mysql", "http", "redis"} {
		_, err := Open(t.Context(), Spec{"DB", scheme + "://ana:s3cret@" + address + "/shop"}, Options{})
		if err == nil || !strings.HasPrefix(err.Error(), "DB: the server is still down after 0.1 s: ") || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: error %v", scheme, err)
		}
	}
}

func TestPoints(t *testing.T) {
	calls := func(shapes ...string) (calls []Call) {
		for _, s := range shapes {
			calls = append(calls, Call{Shape: s})
		}
		return calls
	}
	got := Points(calls("poll"), calls("a", "poll", "", "b", "a"))
	if diff := cmp.Diff([]Point{{Shape: "a", Nth: 1}, {Shape: "b", Nth: 1}, {Shape: "a", Nth: 2}}, got); diff != "" {
		t.Error(diff)
	}
	if got := Points(nil, calls(append(slices.Repeat([]string{"a"}, 100), "commit")...)); len(got) != MaxPointsOfShape+1 {
		t.Errorf("a loop and a commit have %d points", len(got))
	}
	if got := Points(nil, calls(strings.Split("abcdefghijklmnopqrstuvwxyz", "")...)); len(got) != MaxPoints {
		t.Errorf("%d points", len(got))
	}
}

func TestCallLog(t *testing.T) {
	var observed int
	l := &callLog{observe: func(Call) { observed++ }}
	poll := l.begin(Call{Instance: 1, Shape: "poll", Writes: true})
	l.Ignore([]string{"poll"})
	before := l.Activity()
	l.end(poll, true)
	l.begin(Call{Instance: 1, Shape: "poll"})
	if a := l.Activity(); a.Last != before.Last || a.Changes != 1 || len(a.InFlight) != 0 || observed != 0 {
		t.Errorf("polling is work: %+v, and %d calls were observed", a, observed)
	}
	for range 3 * maxCalls {
		l.end(l.begin(Call{Instance: 1, Shape: "a", Text: "\x1b" + strings.Repeat("ä", 200)}), true)
	}
	calls := l.CallsSince(0)
	if len(calls) < maxCalls || len(calls) > 2*maxCalls || observed != 3*maxCalls || len(l.CallsSince(l.Mark()-2)) != 2 {
		t.Errorf("%d calls are remembered, and %d were observed", len(calls), observed)
	}
	if want := `\x1b` + strings.Repeat("ä", maxText-1) + " ..."; calls[0].Text != want {
		t.Errorf("the text is %q, want %q", calls[0].Text, want)
	}
}

func TestThinnedCallLog(t *testing.T) {
	l := &callLog{thins: true}
	calls := func(n, instance int, shape string) {
		for range n {
			l.end(l.begin(Call{Instance: instance, Shape: shape}), true)
		}
	}
	calls(1, 1, "rare")
	l.begin(Call{Instance: 1, Shape: "rare"}) // stays in flight
	calls(9, 1, "rare")
	mark := l.Mark()
	calls(1, 1, "rare")
	calls(1, 1, "usual")
	calls(1, 2, "usual")
	calls(3*maxCalls, 1, "usual")
	var oldest []string
	for _, c := range l.CallsSince(mark)[:4] {
		oldest = append(oldest, fmt.Sprint(c.Shape, c.Instance, c.Answered))
	}
	if want := []string{"rare1 false", "rare1 true", "usual1 true", "usual2 true"}; !slices.Equal(oldest, want) {
		t.Errorf("got %q, want %q", oldest, want)
	}
	if all, latest := l.CallsSince(0), l.CallsSince(l.Mark()-wholeCalls); len(all) > 2*wholeCalls || len(latest) != wholeCalls+1 {
		t.Errorf("%d calls are remembered, and %d of the latest", len(all), len(latest))
	}
}
