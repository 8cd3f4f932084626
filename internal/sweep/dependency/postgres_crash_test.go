//go:build unix

package dependency

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// TestPostgresAfterCrash has a server of its own, because it stops that.
func TestPostgresAfterCrash(t *testing.T) {
	pg := servertest.StartPostgres(t)
	url := pg.NewDatabase(t, accounts)

	t.Run("a killed sweep with a prepared transaction", func(t *testing.T) {
		const left = "fencepost_0123456789ab_1"
		servertest.MustQuery(t, url, "CREATE DATABASE "+left)
		servertest.MustQuery(t, pg.URL(servertest.User, left), `BEGIN; PREPARE TRANSACTION 'it''s "$1"'`)
		check(t, open(t, "DB="+url, Options{}).Close())
		if copies := pg.Copies(t); len(copies) > 0 {
			t.Errorf("the next sweep leaves %q", copies)
		}
	})

	t.Run("a restart of the server", func(t *testing.T) {
		server, started := open(t, "DB="+url, Options{}), make(chan error, 1)
		run := func() error {
			p, err := server.Start(t.Context(), Run{})
			if err != nil {
				return err
			}
			return p.Close()
		}
		pg.Restart(t, func() {
			go func() { started <- run() }()
		})
		check(t, <-started)

		defer func(old time.Duration) { startTimeout = old }(startTimeout)
		startTimeout = retryInterval
		pg.Restart(t, func() {
			wantErrorWith(t, "the first run without a server", run(), "still down")
			wantErrorWith(t, "the next run, which does not wait", run(), "DB: the connection to the server is lost")
		})
		check(t, server.Close()) // the cleanup stops the server first
	})
}
