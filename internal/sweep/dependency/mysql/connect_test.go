package mysql

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

func TestSilentServer(t *testing.T) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	s := &Source{target: target{host: "127.0.0.1", port: netip.MustParseAddrPort(server.Addr().String()).Port(), database: "shop"}}
	if s.pool, err = newPool(s.target); err != nil {
		t.Fatal(err)
	}
	defer s.pool.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := s.connect(ctx); !database.IsDown(err) || !strings.Contains(err.Error(), `database "shop" does not answer`) {
		t.Errorf("got the error %v", err)
	}
}
