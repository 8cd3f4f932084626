package api

import (
	"io"
	"net"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestUnservedInReport(t *testing.T) {
	b := kafkatest.RunT(t)
	conn, err := net.Dial("tcp", b.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, kmsg.NewPtrUpdateFeaturesRequest(), 1)); err != nil {
		t.Fatal(err)
	}
	io.Copy(io.Discard, conn) // until the broker closes it
	for _, named := range []bool{true, false} {
		v, err := b.Verdict(t.Context())
		if err != nil || strings.Contains(strings.Join(v.Notes, "\n"), "UpdateFeatures") != named {
			t.Errorf("got %v and the report %q; want the API named until a reset", err, v)
		}
		b.Reset()
	}
}
