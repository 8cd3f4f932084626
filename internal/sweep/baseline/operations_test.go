package baseline

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// loadsOf takes each request as its path, its one effect and its calls. The call read writes nothing, poll also comes without requests, and
// only the first run has timer. It returns the name and the line of each request that gets faults.
func loadsOf(requests ...string) (got []string, profile trial.Profile) {
	x, y := &recording.Recording{Requests: &recording.RequestRun{}}, &recording.Recording{Requests: &recording.RequestRun{}}
	a := &Application{Usual: x, Whole: &Expected{}}
	for i, request := range requests {
		words := strings.Fields(request)
		a.Requests = append(a.Requests, httpfile.Request{Line: i + 1, Route: "POST " + words[0]})
		a.Effects, a.Whole.Statuses = append(a.Effects, words[1:2]), append(a.Whole.Statuses, 200)
		for _, r := range []*recording.Recording{x, y} {
			var calls []dependency.Call
			for _, shape := range words[2:] {
				if shape != "timer" || r == x {
					calls = append(calls, dependency.Call{Shape: shape, Writes: shape != "read"})
				}
			}
			r.Requests.Exchanges = append(r.Requests.Exchanges, recording.Exchange{Calls: [][]dependency.Call{calls}})
		}
	}
	b := &Baseline{Spec: &spec.Spec{}, First: x, App: a, Profile: trial.Profile{MaxOperations: trial.MaxOperations, Calls: []trial.Calls{{Dependency: "DB", Idle: []dependency.Call{{Shape: "poll"}}}}}}
	b.Profile.Requests, b.Profile.LeftOut = a.profiles(b, a.operations(b.Profile.Calls, x, y))
	for _, l := range b.Profile.Requests {
		got = append(got, fmt.Sprint(l.Route, ":", l.Index+1))
	}
	return got, b.Profile
}

func TestOperations(t *testing.T) {
	const order, cancel, notify = "/rpc orders insert", "/rpc orders update", "/rpc mails insert"
	for _, c := range []struct {
		name     string
		requests []string
		want     string
	}{
		{"another statement", []string{order, order, cancel, cancel, cancel}, "POST-rpc:2 POST-rpc@2:4"},
		{"another output", []string{order, order, notify}, "POST-rpc:2 POST-rpc@2:3"},
		{"the second request of the path stays the first operation", []string{order, cancel, cancel, order, notify}, "POST-rpc:2 POST-rpc@2:4 POST-rpc@3:5"},
		{"other routes come first", []string{order, order, cancel, "/pay ledger insert"}, "POST-rpc:2 POST-pay:4 POST-rpc@2:3"},
		{"routes with one name", []string{"/rpc/ orders insert", order, order, cancel}, "POST-rpc:1 POST-rpc-3:3 POST-rpc-3@2:4"},
		{"no other write", []string{order + " read", order + " timer", order + " insert", order + " poll", order + " timer"}, "POST-rpc:2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got, profile := loadsOf(c.requests...); strings.Join(got, " ") != c.want || profile.LeftOut != nil {
				t.Errorf("got %q without %q, want %s", got, profile.LeftOut, c.want)
			}
		})
	}
}

func TestTooManyOperations(t *testing.T) {
	var requests []string
	for i := range trial.MaxOperations + 3 {
		requests = append(requests, fmt.Sprint("/rpc table", i))
	}
	got, profile := loadsOf(append(requests, "/pay ledger")...)
	if len(got) != 22 || got[1] != "POST-pay:24" || len(profile.LeftOut) != 2 {
		t.Errorf("got %q without %q", got, profile.LeftOut)
	}
	left := profile.OperationsLeftOut()[0]
	savedtext.Check(t, "means: POST /rpc of lines 22 and 23 get no faults, because only 20 operations do", left.What+"\n"+left.Why+"\n"+left.Flag)
}
