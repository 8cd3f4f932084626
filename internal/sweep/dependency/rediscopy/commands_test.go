package rediscopy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/google/go-cmp/cmp"
)

var known = &Original{
	Commands: Commands{"get": {firstKey: 1}, "set": {writes: true, firstKey: 1}, "eval": {writes: true, isScript: true}},
	Lacking:  Commands{"hexpire": {}},
}

// encoded returns commands as a driver sends them.
func encoded(lines ...string) (data []byte) {
	for _, line := range lines {
		data = fmt.Appendf(data, "*%d\r\n", len(strings.Split(line, " ")))
		for arg := range strings.SplitSeq(line, " ") {
			data = fmt.Appendf(data, "$%d\r\n%s\r\n", len(arg), arg)
		}
	}
	return data
}

func TestRequests(t *testing.T) {
	s := known.NewSession()
	for _, c := range []struct {
		data []byte
		want Request
	}{
		{encoded("GET a"), Request{Keys: []Key{{"0", "a"}}}},
		{encoded("SELECT 2", "get a", "SET b *1\r\n$5\r\nMULTI\r\n"), Request{Writes: true, Keys: []Key{{"2", "a"}, {"2", "b"}}}},
		{encoded("EVAL x 2 a b c"), Request{Writes: true, Keys: []Key{{"2", "a"}, {"2", "b"}}}},
		{encoded("MULTI", "EXEC"), Request{Writes: true}},
		{encoded("MULTI"), Request{Txn: database.Begins}},
		{[]byte("SET a 1\r\n"), Request{Writes: true, Txn: database.Inside, Keys: []Key{{"2", "a"}}}},
		{encoded("EXEC"), Request{Writes: true, Txn: database.Commits}},
		{encoded("MULTI"), Request{Txn: database.Begins}},
		{encoded("DISCARD"), Request{Txn: database.Aborts}},
		{encoded("hexpire a"), Request{Lacking: "HEXPIRE"}},
		{encoded("GET a")[:9], Request{Writes: true}},
	} {
		if diff := cmp.Diff(c.want, s.Feed(c.data)); diff != "" {
			t.Errorf("%q (-want +got):\n%s", c.data, diff)
		}
	}
}

func FuzzSplit(f *testing.F) {
	data := encoded("SET a "+strings.Repeat("x", 2*maxArg), "SELECT 1", "MULTI", "GET b"+strings.Repeat(" c", 2*maxArgs), "GET ")
	for at := range 40 {
		f.Add(data, at)
		f.Add(data, len(data)-at)
	}
	f.Fuzz(func(t *testing.T, data []byte, at int) {
		at = min(max(at, 0), len(data))
		whole, split := known.NewSession(), known.NewSession()
		want, got := whole.Feed(data).Keys, append(split.Feed(data[:at]).Keys, split.Feed(data[at:]).Keys...)
		if !cmp.Equal(want, got) || whole.isInTxn != split.isInTxn {
			t.Errorf("split at %d: got %q, want %q", at, got, want)
		}
	})
}
