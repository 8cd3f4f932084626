package project

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

func TestLocalServers(t *testing.T) {
	stub := httptest.NewServer(http.NotFoundHandler())
	defer stub.Close()
	address := stub.Listener.Addr().String()
	_, port, _ := net.SplitHostPort(address)
	for dotEnv, isAllowed := range map[string]bool{
		"KAFKA_SCHEMA_REGISTRY_URL=" + stub.URL:     true,
		"PRICES=" + address:                         true,
		"SMTP_HOST=127.0.0.1\nSMTP_PORT=" + port:    true,
		"https_proxy=" + stub.URL:                   false,
		"ELASTICSEARCH_URL=" + stub.URL:             false,
		"JOBS=amqp://" + address:                    false,
		"QUEUE=" + fencepost.RunT(t).Addr():         false,
		"STORE=127.0.0.1:" + servertest.FreePort(t): false,
		"APIS=http://pay.invalid," + stub.URL:       true,
		"DYNAMODB_ENDPOINT=" + stub.URL:             false,
		"PAY=https://pay.invalid":                   false,
	} {
		if _, err := read(t, map[string]string{".env": dotEnv}, ""); err != nil {
			t.Fatal(err)
		}
		var want []string
		if isAllowed {
			want = []string{address}
		}
		if p, err := Read(t.Context(), Options{Command: []string{"./billing"}, Confines: true}); err != nil || p.Obstacles != nil || !slices.Equal(p.Program.MayConnect, want) {
			t.Errorf("%s: got %q and %q, want %q", dotEnv, p.Program.MayConnect, p.Obstacles, want)
		}
	}
}

// Confinement does not protect a file.
func TestConfinedDatabaseFile(t *testing.T) {
	if _, err := read(t, map[string]string{".env": "DB=sqlite:///app.db"}, ""); err != nil {
		t.Fatal(err)
	}
	if p, err := Read(t.Context(), Options{Command: []string{"./billing"}, Confines: true}); err != nil || p.Obstacles == nil {
		t.Errorf("got no obstacle, and the error %v", err)
	}
}

func TestGuardUsualBroker(t *testing.T) {
	running := fencepost.RunT(t).Addr()
	for _, c := range []struct {
		dotEnv, address string
		stops           bool
	}{{"", running, true}, {"QUEUE=localhost:9092", running, false}, {"", "127.0.0.1:" + servertest.FreePort(t), false}} {
		p, err := read(t, map[string]string{".env": c.dotEnv}, "")
		if err != nil {
			t.Fatal(err)
		}
		p.GuardUsualBroker(c.address)
		if strings.Contains(fmt.Sprint(p.Obstacles), "--confine=false") != c.stops {
			t.Errorf("%+v: got %q", c, p.Obstacles)
		}
	}
}
