package confine

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// A server may begin to listen between a refusal and its explanation.
func TestRefusalBeforeOwnServerListens(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	for _, isOwn := range []bool{true, false} {
		var notices []string
		p := &Policy{RealData: new(realdata.Index), Notice: func(text string) { notices = append(notices, text) }}
		r := &Refusal{To: process.Destination{Address: netip.MustParseAddrPort(server.Listener.Addr().String())}, explained: make(chan struct{})}
		p.announce(r, func(process.Destination) bool { return isOwn })
		if isQuiet := notices == nil; isQuiet != isOwn {
			t.Errorf("the server is the run's own: %v; got the notices %q", isOwn, notices)
		}
	}
}

func TestErrorRepeatsNoNotice(t *testing.T) {
	const server, file = "refused a connection to 127.0.0.1:5432", "refused a write to /srv/out"
	done := make(chan struct{})
	close(done)
	p := &Policy{refusals: []*Refusal{
		{To: process.Destination{Address: netip.MustParseAddrPort("127.0.0.1:5432")}, Text: server, explained: done},
		{To: process.Destination{File: "/srv/out"}, Text: file, explained: done},
	}}
	err := fmt.Errorf("with one partition: %w", p.Explain(errors.New("exit code 1")))
	const brief = "with one partition: " + file + "\n" + BuildFirst + "\nexit code 1"
	if err.Error() != brief {
		t.Errorf("the error is %q, want %q", err, brief)
	}
	if got := WithAnnounced(err).Error(); got != server+"\n"+brief {
		t.Errorf("the error of a report is %q", got)
	}
}
