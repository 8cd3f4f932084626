package baseline

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// responder returns a function that gets a response from a server. The response is written as "STATUS [LOCATION] BODY".
func responder(t *testing.T) func(response string) recording.Exchange {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response, _ := io.ReadAll(r.Body)
		status, body, _ := strings.Cut(string(response), " ")
		if strings.HasPrefix(body, "/") {
			var location string
			location, body, _ = strings.Cut(body, " ")
			w.Header().Set("Location", location)
		}
		n, _ := strconv.Atoi(status)
		w.WriteHeader(n)
		fmt.Fprint(w, body)
	}))
	t.Cleanup(server.Close)
	return func(response string) recording.Exchange {
		file, err := httpfile.Parse("a.http", []byte("POST http://127.0.0.1:{port:web}\n\n"+response))
		if err != nil {
			t.Fatal(err)
		}
		call, err := file.NewCaller(httpfile.Options{Port: func(string) int { return server.Listener.Addr().(*net.TCPAddr).Port }}).Prepare(0)
		if err != nil {
			t.Fatal(err)
		}
		r := call.Send(t.Context())
		return recording.Exchange{Sends: 1, Status: r.Status, Outline: r.Outline}
	}
}

// applicationWith returns an application with one route, whose requests get some responses without faults. RUN stands for a word of each run.
func applicationWith(respond func(string) recording.Exchange, usual []string) *Application {
	a := &Application{Whole: &Expected{}}
	var runs []*recording.Recording
	for _, word := range []string{"one", "two", "three"} {
		run := &recording.RequestRun{}
		for _, response := range usual {
			run.Exchanges = append(run.Exchanges, respond(strings.ReplaceAll(response, "RUN", word)))
		}
		runs = append(runs, &recording.Recording{Requests: run})
	}
	for _, x := range runs[0].Requests.Exchanges {
		a.Requests, a.Effects = append(a.Requests, httpfile.Request{Route: "POST /orders"}), append(a.Effects, []string{"orders"})
		a.Whole.Statuses = append(a.Whole.Statuses, x.Status)
	}
	a.learnResponses(runs...)
	return a
}

func TestWhatAResponseConfirms(t *testing.T) {
	respond := responder(t)
	twice := func(response string) []string { return []string{response, response} }
	const retried = "retried "
	for _, c := range []struct {
		name          string
		usual         []string
		got           string
		denial, doubt string // what each must mean, or "" for none
	}{
		{"another id", twice(`201 {"id": "RUN", "ok": true}`), `201 {"id": "four", "ok": true}`, "", ""},
		{"a constant differs", twice(`201 {"gut": true}`), `201 {"gut": false}`, `has false in the member "gut", and true without faults`, ""},
		{"a sentence differs", twice(`200 {"m": "It is done"}`), `200 {"m": "No: 5 tries"}`, `has another value in the member "m"`, ""},
		{"a code differs", twice(`200 {"code": 0}`), `200 {"code": 500}`, "", `has another value in the member "code"`},
		{"a plain text differs", twice(`200 OK`), `200 No, try again`, "has another value in the body", ""},
		{"a list of errors is filled", twice(`200 {"e": []}`), `200 {"e": [1]}`, `has another value in the member "e"`, ""},
		{"GraphQL", twice(`200 {"data": {"order": {"id": "RUN"}}}`), `200 {"data": {"order": null}, "errors": [{}]}`, `lacks the member "data.order"`, ""},
		{"a page in place of JSON", twice(`200 {"id": "RUN"}`), `200 <html>`, `lacks the member "id"`, ""},
		{"a member is added", twice(`200 {}`), `200 {"errors": [{}]}`, "", `has the member "errors", which it does not have without faults`},
		{"an empty member is added", twice(`200 {}`), `200 {"errors": null}`, "", ""},
		{"a member that another request has", []string{`200 {"gift": true}`, `200 {}`}, `200 {"gift": true}`, "", ""},

		{"another id in Location", twice(`303 /orders/7`), `303 /orders/xYzAb`, "", ""},
		{"another route in Location", twice(`303 /orders/7`), `303 /orders/new`, "has the Location /orders/new, and /orders/{id} without faults", ""},
		{"a redirect only after a fault", twice(`200 {}`), `303 /form`, "has the Location /form, and none without faults", ""},
		{"the form in place of a redirect", twice(`302 /thanks`), `200 <form>`, "has no Location", ""},
		{"a parameter is added", twice(`302 /form`), `302 /form?error`, "", `has the parameter "error" of Location`},
		{"runs disagree on Location", twice(`302 /RUN`), `302 /four`, "", ""},

		{"a balance", []string{`200 {"balance": 100}`, `200 {"balance": 150}`}, `200 {"balance": 100}`, "", ""},
		{"the number of a single request", []string{`200 {"n": 150}`}, `200 {"n": 100}`, "", `has another value in the member "n"`},
		{"a word that differs by request", []string{`200 {"tier": "low"}`, `200 {"tier": "high"}`}, `200 {"tier": "low"}`, "", "has low in"},
		{"times that agree", twice(`200 {"at": "12:03", "s": 1800000000}`), `200 {"at": "12:04", "s": 1800000001}`, "", ""},
		{"200 in place of 201", twice(`201 {"id": "RUN"}`), `200 {"id": "four"}`, "", ""},
		{"a replay that says less", twice(`201 /orders/7 {"id": "RUN"}`), retried + `200 {}`, "", ""},
		{"a replay in other words", twice(`201 {"is": "new"}`), retried + `200 {"is": "known"}`, "", "has known in"},
		{"202 in place of 201", twice(`201 {"id": "RUN"}`), `202 {"queued": true}`, "", ""},
		{"work that is put off with 200", twice(`200 {"status": "DONE"}`), `200 {"status": "PENDING"}`, "has PENDING in", ""},
		{"a member beyond the limit", twice(`200 {"id": "RUN"}`), `200 {"a": null, "b": [` + strings.Repeat("1,", 50_000) + `1], "id": "x"}`, "", `has the member "b"`},
		{"an error", twice(`200 {"id": "RUN"}`), `500 {}`, "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, last := applicationWith(respond, c.usual), len(c.usual)-1
			response, isRetried := strings.CutPrefix(c.got, retried)
			x := respond(response)
			if isRetried {
				x.Sends++
			}
			check := func(what, got, want string) {
				if (got == "") != (want == "") {
					t.Errorf("the %s is %q, want %q", what, got, want)
				} else if got != "" {
					savedtext.Check(t, what+" means: "+want, got)
				}
			}
			x.Denial = a.DenialOf(last, x)
			check("denial", x.Denial, c.denial)
			check("doubt", a.DoubtAbout(last, x), c.doubt)
			var noted string
			for _, n := range note.OfResponses(a.Requests, []recording.Exchange{x}) {
				noted += n.Text
			}
			if (noted == "") != (x.Denial == "") || !strings.Contains(noted, x.Denial) {
				t.Errorf("the note is %q, and the denial %q", noted, x.Denial)
			}
		})
	}
}

func TestNoEffectNotes(t *testing.T) {
	a := &Application{Usual: &recording.Recording{Requests: &recording.RequestRun{}}, responses: map[int]*usualResponse{}}
	for i, r := range []struct {
		route     string
		x         recording.Exchange
		hasEffect bool
	}{
		{"POST /login", recording.Exchange{Status: 200, LogsIn: true}, false},
		{"POST /orders", recording.Exchange{Status: 200}, false}, // it is rejected within 200
		{"POST /orders", recording.Exchange{Status: 200}, true},
		{"POST /refunds", recording.Exchange{Status: 422}, false},
		{"GET /orders", recording.Exchange{Status: 200}, false},
		{"PUT /cart", recording.Exchange{Status: 204}, false},
		{"PUT /cart", recording.Exchange{Status: 204}, false},
		{"DELETE /cart", recording.Exchange{Status: 204}, false},
		{"POST /pay", recording.Exchange{Status: 307}, false},
	} {
		a.Requests = append(a.Requests, httpfile.Request{Line: i + 1, Route: r.route, Writes: !strings.HasPrefix(r.route, "GET")})
		a.Usual.Requests.Exchanges = append(a.Usual.Requests.Exchanges, r.x)
		if r.hasEffect {
			a.responses[i] = &usualResponse{}
		}
	}
	notes := a.noEffectNotes()
	if len(notes) != 2 {
		t.Fatalf("got %v, want two notes", notes)
	}
	savedtext.Check(t, "means: PUT /cart (line 6) and DELETE /cart (line 8) have no effect", notes[0].Text)
	savedtext.Check(t, "means: POST /pay (line 9) gets a redirect", notes[1].Text)
}
