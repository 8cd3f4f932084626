package otherserver

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// TestOtherBrokersAsked opens no connection: its dial only records the address.
func TestOtherBrokersAsked(t *testing.T) {
	for _, c := range []struct {
		address          string
		isKnown, isAsked bool
		hasNote          bool
	}{
		{address: "127.0.0.1:9092", isAsked: true},
		{address: "[::1]:6379", isAsked: true},
		{address: "127.0.0.1:5432", isKnown: true},
		{address: "192.0.2.1:9092", hasNote: true},
		{address: "[2001:db8::1]:29092", hasNote: true},
		{address: "192.0.2.1:49092"},
		{address: "192.0.2.1:443"},
	} {
		t.Run(c.address, func(t *testing.T) {
			var dialed, want []string
			o := NewBrokers(func(_ context.Context, _, address string) (net.Conn, error) {
				dialed = append(dialed, address)
				return nil, errors.New("refused")
			})
			for _, process := range []string{"worker", "api", "api"} {
				o.Identify(t.Context(), []Server{{Address: netip.MustParseAddrPort(c.address), Name: c.address, Process: process, IsKnown: c.isKnown}})
			}
			if c.isAsked {
				want = []string{c.address}
			}
			if !slices.Equal(dialed, want) {
				t.Errorf("three runs have asked %v, want %v", dialed, want)
			}
			notes := o.Notes()
			isDoubt := len(notes) == 1 && strings.Contains(notes[0], c.address)
			if o.Has(c.address) || c.hasNote && !isDoubt || !c.hasNote && notes != nil {
				t.Errorf("got notes %v", notes)
			} else if c.hasNote {
				savedtext.Check(t, "means: api and worker connect to it, and it may be a Kafka", notes[0])
			}
		})
	}
}
