package confine

import (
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
