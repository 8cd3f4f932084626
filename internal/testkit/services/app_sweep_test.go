package services

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// sweepApp sweeps an application. Without patterns, it runs all cells.
func sweepApp(t *testing.T, d *appDesign, only ...string) *swept {
	t.Helper()
	return sweepModel(t, d, d.options(t, only...))
}

func (d *appDesign) options(t *testing.T, only ...string) sweep.Options {
	o := sweep.Options{Program: d.program(t), Parallel: 64}
	o.Only = only
	if d.ColdSend > 0 {
		o.Parallel = 2 // which leaves no room for cells before the sweep announces them
	}
	var hasCells atomic.Bool
	o.Progress = func(p sweep.Progress) {
		if p.Planned > 0 {
			hasCells.Store(true)
		}
	}
	o.Start = func(l stage.Launch) (play.Broker, error) {
		w, err := newAppWorld(d, l)
		if err != nil {
			return nil, err
		}
		w.isBusy = d.ColdSend > 0 && hasCells.Load()
		return w, nil
	}
	return o
}

// program returns the flags that the manual asks for.
func (d *appDesign) program(t *testing.T) spec.Program {
	p := spec.Program{Requests: filepath.Join(t.TempDir(), "orders.http"), Env: []string{"PORT={port:web}"}, Dependencies: []string{storeVariable + "=stub"}}
	if err := os.WriteFile(p.Requests, []byte(d.requests()), 0o600); err != nil {
		t.Fatal(err)
	}
	if d.Stamps || d.Flow == onlySends && d.Idempotency != "" && d.Times { // each send has a new time
		p.Promises = []string{d.topic(ordersTopic) + "=at-least-once"}
	}
	if d.OnFailure == recordsFailure {
		p.GivenUp = []string{d.word(statusGivenUp)}
	}
	if !d.Split {
		p.Command = []string{"shop"}
		return p
	}
	p.Processes = []string{"api=./api"}
	if d.hasRelay() {
		p.Processes = append(p.Processes, "relay=./relay")
	}
	if d.Books != "" {
		p.Processes = append(p.Processes, "worker=./worker")
	}
	return p
}

// requests returns the .http file.
func (d *appDesign) requests() string {
	var file strings.Builder
	post := func(name, path, header, body string) {
		if d.Login != "" && name != "login" {
			header += "Authorization: Bearer {{login.response.body.$." + d.word("id") + "}}\n"
		}
		fmt.Fprintf(&file, "###\n# @name %s\nPOST http://127.0.0.1:{port:web}%s\n%sContent-Type: application/json\n\n%s\n\n", name, path, header, d.rename(body, false))
	}
	if d.Login != "" {
		post("login", "/login", "", `{"user": "ada", "password": "test"}`)
	}
	for n := 1; n <= d.Orders; n++ {
		header := ""
		if d.Idempotency != "" {
			header = "Idempotency-Key: {{$guid}}\n"
		}
		post(fmt.Sprint("order", n), "/orders", header, fmt.Sprintf(`{"ref": %q, "customer": %q, "cents": %d}`, refOf(n), customers[n/3%len(customers)], d.amount(n)))
	}
	for n := 1; n <= 2 && d.Pays; n++ {
		post(fmt.Sprint("pay", n), fmt.Sprintf("/orders/{{order%d.response.body.$.%s}}/pay", n, d.word("id")), "", "{}")
	}
	return file.String()
}
