package optional

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/web"
	"go.uber.org/zap"
)

// This file has what the HTTP servers of the page and of the registry share.

// listen is a variable so that a test of the rules beyond loopback opens no port there.
var listen = net.Listen

// serve serves HTTP until stop is called.
func serve(s *web.Server, l net.Listener, log *zap.Logger) (stop func(context.Context)) {
	go func() {
		if err := s.Serve(l); err != nil && !errors.Is(err, http.ErrServerClosed) {
			log.Error("HTTP listener failed", zap.Stringer("address", l.Addr()), zap.Error(err))
		}
	}()
	return func(ctx context.Context) { s.Shutdown(ctx) } // it closes the remaining connections
}

// passwordCheck returns the function that checks credentials, nil if clients need none.
func passwordCheck(c *server.Config) func(user, password string) bool {
	if !c.SASL {
		return nil
	}
	return c.Users.HasPassword
}

// superuserCheck returns the function that reports whether a user may do everything, nil if ACLs are off.
func superuserCheck(c *server.Config) func(user string) bool {
	if !c.Broker.Configs.HasAuthorizer() {
		return nil
	}
	superusers := c.Broker.Configs.Superusers()
	return func(user string) bool { return slices.Contains(superusers, "User:"+user) }
}
