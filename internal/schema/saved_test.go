package schema

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/saved"
	"github.com/twmb/franz-go/pkg/sr"
)

// A savedRegistry is a registry with the requests that it has saved.
type savedRegistry struct {
	*Registry
	t        *testing.T
	requests []saved.Request
}

func (r *savedRegistry) restart(set *Set) {
	r.t.Helper()
	var err error
	if r.Registry, err = RestoreRegistry(set, r.requests, func(q saved.Request) { r.requests = append(r.requests, q) }); err != nil {
		r.t.Fatal(err)
	}
}

func (r *savedRegistry) do(method, path, body string) string {
	w := httptest.NewRecorder()
	r.ServeHTTP(w, httptest.NewRequest(method, path, strings.NewReader(body)))
	return w.Body.String()
}

func (r *savedRegistry) state() (all string) {
	for _, path := range []string{"/schemas", "/schemas?deleted=true", "/config/a", "/mode/b", "/contexts"} {
		all += r.do("GET", path, "")
	}
	return all
}

func TestRestoreRegistry(t *testing.T) {
	const text, long, record = `{"schema":"\"string\""}`, `{"schema":"\"long\""}`, `{"type":"record","name":"R","namespace":"n","fields":[]}`
	t.Run("has the same state", func(t *testing.T) {
		r := &savedRegistry{t: t}
		r.restart(nil)
		for _, q := range [][3]string{
			{"POST", "/subjects/a/versions", text}, {"POST", "/subjects/a/versions/", long}, {"POST", "/subjects/a/versions", `{"schema":"\"int\""}`},
			{"DELETE", "/subjects/a/versions/latest"}, {"DELETE", "/subjects/a/versions/latest"}, {"DELETE", "/subjects/a/versions/3?permanent=true"},
			{"POST", "/subjects/a/versions", long}, {"POST", "/contexts/other/subjects/x%2Fy/versions", text}, {"POST", "/subjects/b/versions", "{"},
			{"PUT", "/config/a", `{"compatibility":"NONE"}`}, {"PUT", "/config/a", `{"compatibility":"FULL"}`}, {"PUT", "/config/a", `{"compatibility":"NONE"}`},
			{"PUT", "/mode/b", `{"mode":"READONLY"}`},
		} {
			r.do(q[0], q[1], q[2])
			want := r.state()
			r.restart(nil)
			if got := r.state(); got != want {
				t.Fatalf("after %q: got\n%s\nwant\n%s", q, got, want)
			}
		}
		if got := r.do("POST", "/subjects/c/versions", `{"schema":"\"float\""}`); !strings.Contains(got, `"id":4`) {
			t.Errorf("got %s, want an id after that of the deleted schema", got)
		}
	})
	t.Run("saves only changes", func(t *testing.T) {
		r := &savedRegistry{t: t}
		set := mustLoad(t, "testdata", "orders=shop/order.proto:Order") // with an import
		for range 3 {
			r.restart(set)
			r.do("POST", "/subjects/a/versions", text)
			r.do("POST", "/subjects/a", text)
			r.do("POST", "/compatibility/subjects/a/versions", text)
		}
		if len(r.requests) != 3 {
			t.Errorf("got %v, want three registrations", r.requests)
		}
	})
	t.Run("knows other spellings", func(t *testing.T) {
		r := &savedRegistry{t: t}
		r.restart(nil)
		_, _, first := call(r.Registry, "POST", "/subjects/a/versions", &sr.Schema{Schema: record})
		r.restart(nil)
		_, _, again := call(r.Registry, "POST", "/subjects/a", &sr.Schema{Schema: `{"type":"record","name":"n.R","fields":[]}`})
		if again.ID != first.ID || again.GUID != first.GUID {
			t.Errorf("got %+v, want %+v", again, first)
		}
	})
	t.Run("gives the schema of a flag a free id", func(t *testing.T) {
		r := &savedRegistry{t: t}
		r.restart(nil)
		r.do("POST", "/subjects/a/versions", text)
		r.restart(mustLoad(t, writeFiles(t, "n.avsc", `"long"`), "orders=n.avsc"))
		written, err := r.EncodeRecord("orders", readback.Record{Value: []byte("7")})
		if err != nil || string(written.Value) != "\x00\x00\x00\x00\x02\x0e" {
			t.Fatalf("got %q, error %v", written.Value, err)
		}
		r.restart(nil)
		if got := r.DecodeRecord("orders", written); string(got.Value) != "7" {
			t.Errorf("without the flag: got %q", got.Value)
		}
	})
	t.Run("rejects another id", func(t *testing.T) {
		_, err := RestoreRegistry(nil, []saved.Request{{Method: "POST", Target: "/subjects/a/versions", Body: text, SchemaID: 2}}, nil)
		if err == nil || !strings.Contains(err.Error(), "the schema gets the id 1, and had 2") {
			t.Errorf("got the error %v", err)
		}
	})
	t.Run("has a limit", func(t *testing.T) {
		r := &savedRegistry{t: t}
		r.restart(nil)
		r.store.history.size = MaxStored - 1
		for _, want := range []int{http.StatusOK, http.StatusInsufficientStorage} {
			if status, body, _ := call(r.Registry, "POST", "/subjects/a/versions", &sr.Schema{Schema: record}); status != want {
				t.Errorf("got %d %s, want %d", status, body, want)
			}
		}
	})
}
