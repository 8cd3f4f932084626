package baseline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file decides what a response with a status below 400 confirms. It knows no word for a failure, and compares with the responses without faults.
// So an application that responds PENDING in place of its usual status, and then loses the work, passes with only the note no-confirmation.

// A usualResponse is what the responses to one request have in common in all runs without faults.
type usualResponse struct {
	location    string
	hasLocation bool // the runs agree on its route, or that there is none
	members     []usualMember
	seen        map[string]bool // the members that any request of the route has in any run
	isCut       bool
}

// A usualMember is in the response in every run.
type usualMember struct {
	name     string
	value    httpfile.Value
	isFilled bool // in every run
	change   Weight
}

// A Weight says how much a difference from the usual response means.
type Weight int

const (
	harmless Weight = iota
	doubtful        // the request is confirmed, but the response may also report a failure
	denying         // the request is not confirmed
)

// learnResponses stores the usual response of each request that has a good status and an effect. findEffects must have run.
func (a *Application) learnResponses(runs ...*recording.Recording) {
	byRoute := map[string][]int{}
	for i, r := range a.Requests {
		if len(a.Effects[i]) > 0 && recording.IsGood(a.Whole.Statuses[i]) {
			byRoute[r.Route] = append(byRoute[r.Route], i)
		}
	}
	outlinesOf := func(i int) (all []httpfile.Outline) {
		for _, r := range runs {
			if x := r.Requests.Exchanges[i]; recording.IsGood(x.Status) {
				all = append(all, x.Outline)
			}
		}
		return all
	}
	a.responses = map[int]*usualResponse{}
	for _, requests := range byRoute {
		route := routeValues{seen: map[string]bool{}, varies: map[string]bool{}, first: map[string]httpfile.Value{}}
		for _, i := range requests {
			route.add(outlinesOf(i))
		}
		for _, i := range requests {
			a.responses[i] = route.usual(outlinesOf(i))
		}
	}
}

// routeValues has what the members are in all responses of a route.
type routeValues struct {
	seen, varies map[string]bool
	first        map[string]httpfile.Value
}

// add adds the responses to one request.
func (r routeValues) add(runs []httpfile.Outline) {
	for _, o := range runs {
		for name, value := range o.Members {
			if !r.seen[name] {
				r.seen[name], r.first[name] = true, value
			}
			r.varies[name] = r.varies[name] || value != r.first[name]
		}
	}
}

// usual returns what the responses to one request have in common. runs has the response of each run without faults.
func (r routeValues) usual(runs []httpfile.Outline) *usualResponse {
	u := &usualResponse{location: runs[0].Location, seen: r.seen}
	u.hasLocation = lists.Every(runs, func(o httpfile.Outline) bool { return o.Location == u.location })
	u.isCut = slices.ContainsFunc(runs, func(o httpfile.Outline) bool { return o.IsCut })
	for _, name := range outerFirst(runs[0]) {
		m := usualMember{name: name, value: runs[0].Members[name], change: harmless}
		m.isFilled = lists.Every(runs, func(o httpfile.Outline) bool { return o.Members[name] != httpfile.Empty })
		isConstant := lists.Every(runs, func(o httpfile.Outline) bool { return o.Members[name] == m.value })
		if isConstant && m.value != httpfile.Data {
			m.change = r.weightOfChange(name, m.value)
		}
		u.members = append(u.members, m)
	}
	return u
}

// weightOfChange says how much it means if a member of a response has another value after a fault.
func (r routeValues) weightOfChange(name string, usual httpfile.Value) Weight {
	switch {
	case usual.IsCode() && r.varies[name]:
		return harmless // a number that differs between the requests of the route anyway
	case usual.IsCode():
		return doubtful // the number may be the code of an error, or only a count of retries
	case r.varies[name]:
		return doubtful // good responses of the route have other values, too
	}
	return denying // such as "ok": false, where all responses of the route have "ok": true
}

// outerFirst returns the names of a response's members, sorted by their depth and then by the alphabet.
func outerFirst(o httpfile.Outline) []string {
	return slices.SortedFunc(maps.Keys(o.Members), func(a, b string) int {
		return cmp.Or(strings.Count(a, ".")-strings.Count(b, "."), strings.Compare(a, b))
	})
}

// Weigh compares a response that has a status below 400 with the usual one. It returns the weightiest difference, and a phrase for it.
// Some applications report a failure with status 200, or with a redirect to an error page.
func (a *Application) Weigh(request int, x recording.Exchange) (most Weight, phrase string) {
	u := a.responses[request]
	if u == nil || !recording.IsGood(x.Status) {
		return harmless, ""
	}
	if x.Status != a.Whole.Statuses[request] && (x.Status == 201 || x.Status == 202) {
		return harmless, "" // no application reports a failure by changing its status to Created or Accepted
	}
	// The response to a retry may say that the work is done already, in other words or with fewer of them.
	changed, lacking := denying, denying
	if x.Sends > 1 {
		changed, lacking = doubtful, harmless
	}
	found := func(w Weight, format string, args ...any) {
		if w > most {
			most, phrase = w, "its response "+fmt.Sprintf(format, args...)
		}
	}
	got := x.Outline
	switch {
	case !u.hasLocation, got.Location == u.location:
	case got.Location == "":
		found(lacking, "has no Location, which is %s without faults", u.location)
	case u.location == "" && x.Status < 300: // it may name what a retry has found, or where to ask for the result
		found(doubtful, "has the Location %s, and none without faults", got.Location)
	default:
		found(changed, "has the Location %s, and %s without faults", got.Location, cmp.Or(u.location, "none"))
	}
	for _, m := range u.members {
		value, has := got.Members[m.name]
		mayBeCutOff := !has && got.IsCut
		switch {
		case value == httpfile.Empty && m.isFilled && !mayBeCutOff:
			found(lacking, "lacks %s, which it has without faults", memberName(m.name))
		case value == httpfile.Empty, value == m.value:
		case value.IsWord() && m.value.IsWord():
			found(min(changed, m.change), "has %s in %s, and %s without faults", value, memberName(m.name), m.value)
		default:
			found(min(changed, m.change), "has another value in %s than without faults", memberName(m.name))
		}
	}
	for _, name := range outerFirst(got) {
		if !u.seen[name] && !u.isCut && got.Members[name] != httpfile.Empty {
			found(doubtful, "has %s, which it does not have without faults", memberName(name))
		}
	}
	return most, phrase
}

func memberName(name string) string {
	if name == httpfile.PlainBody {
		return "the body"
	}
	if parameter, ok := strings.CutPrefix(name, "?"); ok {
		return "the parameter " + phrase.Quote(parameter) + " of Location"
	}
	return "the member " + phrase.Quote(name)
}

// DenialOf returns why a response with a good status does not confirm its request, or "".
func (a *Application) DenialOf(request int, x recording.Exchange) string {
	if w, phrase := a.Weigh(request, x); w == denying {
		return phrase
	}
	return ""
}

// DoubtAbout returns why a response that confirms its request may also report a failure, or "".
func (a *Application) DoubtAbout(request int, x recording.Exchange) string {
	if w, phrase := a.Weigh(request, x); w == doubtful {
		return phrase
	}
	return ""
}

// noEffectNotes names the routes with a method such as POST whose requests succeed, but have no effect.
// It skips a login, which needs no effect, and rejected requests, which the report lists anyway.
func (a *Application) noEffectNotes() (notes []note.Note) {
	isCovered := map[string]bool{}
	for i := range a.responses {
		isCovered[a.Requests[i].Route] = true
	}
	var idle, redirected []string
	for i, r := range a.Requests {
		x := a.Usual.Requests.Exchanges[i]
		if !r.Writes || !recording.IsGood(x.Status) || isCovered[r.Route] {
			continue
		}
		if httpfile.AsksAgain(x.Status) {
			redirected = append(redirected, r.String())
			isCovered[r.Route] = true
		} else if !x.LogsIn {
			idle = append(idle, r.String())
			isCovered[r.Route] = true
		}
	}
	add := func(requests []string, why string) {
		requests = text.FirstFew(requests, phrase.MaxListed)
		if len(requests) > 0 {
			notes = append(notes, note.Note{Name: note.NoEffect, Text: "no fault is tried at " + text.JoinAnd(requests) + ", because " + why})
		}
	}
	add(idle, "nothing that is compared changes: if the application writes somewhere else, name that with --dependency or --effects")
	add(redirected, "the response is a redirect that is not followed: write the URL that it leads to")
	return notes
}
