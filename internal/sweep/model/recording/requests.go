package recording

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
)

// This file has what became of the requests of an application in a run.

// A RequestRun is the part of a Recording that only an application has.
type RequestRun struct {
	Exchanges []Exchange // of each request, as far as the run has come

	// Overtaken says that effects of a request were still missing when the next one was sent.
	Overtaken bool
	// Lag is that of the trial, once its first request is sent.
	Lag trial.Lag `json:",omitzero"`
	// Swap is that of the trial, with only the sinks that have lacked the effect of whichever request came first.
	Swap trial.Swap `json:",omitzero"`
	// Restarted has the outputs after all processes were stopped and started again, if the run has ended with a wrong state.
	Restarted compare.Run
}

// An Exchange is what became of one request.
type Exchange struct {
	Sends     int    // that reached the application; 0 if the request was left out
	Status    int    // of the last send; 0 without a response
	Detail    string // why it was left out, or what its error says
	IsPartial bool   `json:",omitempty"` // a status has come, but no whole response

	Outline httpfile.Outline `json:",omitzero"`  // of a status below 400
	LogsIn  bool             `json:",omitempty"` // see httpfile.Response
	Denial  string           `json:",omitempty"` // why the run has taken a status below 400 for an error

	Second int `json:",omitempty"` // the later request that was sent along with it, see cell.Pair

	Began, Ended float64 // in seconds, as in the timeline; it ends when the application is done with it

	// Only a run without faults has these.
	Change state.Change        // of the outputs; that of the first request begins with none
	Calls  [][]dependency.Call `json:",omitempty"` // by dependency
}

// Changes returns the steps of a run without faults.
func (r *RequestRun) Changes() (all []state.Change) {
	for _, x := range r.Exchanges {
		all = append(all, x.Change)
	}
	return all
}

// IsGood reports whether a status tells the caller that its request is done. The rest of the response may deny that.
func IsGood(status int) bool { return 0 < status && status < 400 }

// LacksResponse reports whether the request was delivered, and got no whole response.
func (x Exchange) LacksResponse() bool { return x.Sends > 0 && x.Status == 0 }

// String says what the caller got, as in: got 201.
func (x Exchange) String() string {
	got := fmt.Sprint("got ", x.Status)
	switch {
	case x.Sends == 0:
		return "was not sent"
	case x.Status == 0:
		got = "got no response"
	case x.Denial != "":
		got += " without a confirmation"
	}
	if x.Sends > 1 {
		got += " after a retry"
	}
	return got
}
