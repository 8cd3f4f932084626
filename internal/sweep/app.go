package sweep

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/httpfile"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/text"
)

// The files app*.go sweep an application whose input is HTTP requests. This one has the requests, and what became of them in a run.

// A requestFile is the file of Program.Requests.
type requestFile struct {
	*httpfile.File
	addresses []string // with their placeholders
	fixed     string   // one of them without any, or ""

	mu      sync.Mutex
	secrets map[string]bool // of all runs so far
}

func (p *Program) checkRequests() error {
	switch {
	case p.Requests == "" && p.Retry:
		return errors.New("--retry needs --requests")
	case p.Requests == "":
	case len(p.Inputs) > 0:
		return errors.New("--requests and --input exclude each other: write the records that the application needs with --setup")
	case p.Disturb != "":
		return errors.New("--disturb does not work with --requests: name the server with --dependency")
	case p.Instances > 1:
		return errors.New("--instances 2 does not work with --requests: give a second copy a --process of its own")
	}
	return nil
}

var portPlaceholder = text.Regexp(`\{port:[^}]*\}`)

// readRequests returns nil without --requests.
func (p *Program) readRequests() (*requestFile, error) {
	if p.Requests == "" {
		return nil, nil
	}
	file, err := httpfile.Read(p.Requests)
	if err != nil {
		return nil, fmt.Errorf("--requests: %w", err)
	}
	f := &requestFile{File: file, secrets: map[string]bool{}}
	f.addSecrets(file.Secrets())
	for _, r := range file.Requests {
		if r.Address == "" {
			continue
		}
		f.addresses = appendNew(f.addresses, r.Address)
		port := portPlaceholder().FindString(r.Address)
		if port == "" {
			f.fixed = r.Address
		} else if !p.mentions(port) {
			return nil, fmt.Errorf("--requests: %s goes to %s, but the program does not get that port: add --env 'PORT=%[2]s', or put %[2]s into its command", r, port)
		}
	}
	return f, nil
}

// mentions reports whether a placeholder may reach the program.
func (p *Program) mentions(placeholder string) bool {
	settings := slices.Concat(p.Command, p.Processes, p.Env, []string{p.Setup})
	return len(p.Templates) > 0 || slices.ContainsFunc(settings, func(s string) bool { return strings.Contains(s, placeholder) })
}

func (f *requestFile) addSecrets(values []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, v := range values {
		f.secrets[v] = true
	}
}

func (f *requestFile) knownSecrets() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Collect(maps.Keys(f.secrets))
}

// A RequestRun is the part of a Recording that only an application has.
type RequestRun struct {
	Exchanges []Exchange // of each request, as far as the run has come

	// Overtaken says that effects of a request were still missing when the next one was sent.
	Overtaken bool
	// Restarted has the outputs after all processes were stopped and started again, if the run has ended with a wrong state.
	Restarted compare.Run

	// Expected has the states that the responses allow. It lacks some if there are more than maxExpected.
	Expected    []*Expected `json:"-"`
	IsUndecided bool        `json:"-"`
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

	Began, Ended float64 // in seconds, as in the timeline; it ends when the application is done with it

	// Only a run without faults has these.
	Change state.Change        // of the outputs; that of the first request begins with none
	Calls  [][]dependency.Call `json:",omitempty"` // by dependency
}

// changes returns the steps of a run without faults.
func (r *RequestRun) changes() (all []state.Change) {
	for _, x := range r.Exchanges {
		all = append(all, x.Change)
	}
	return all
}

// isGood reports whether a status tells the caller that its request is done. The rest of the response may deny that.
func isGood(status int) bool { return 0 < status && status < 400 }

// lacksResponse reports whether the request was delivered, and got no whole response.
func (x Exchange) lacksResponse() bool { return x.Sends > 0 && x.Status == 0 }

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
