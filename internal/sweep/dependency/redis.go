package dependency

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/rediscopy"
)

// This file gives each run a Redis of its own. Its Kind is TCP with and without a copy, so that both have the same calls and cells.

// IsRedis reports whether the URL is that of Redis or Valkey.
func (s Spec) IsRedis() bool { return rediscopy.IsURL(address.Split(s.URL)) }

// HasCopies reports whether each run gets a copy of the database.
func (s *Server) HasCopies() bool {
	return s.Kind().IsDatabase() || s.spec.IsRedis() && !s.isPlain
}

// OriginalKeys returns the names of the keys with which each copy of Redis begins. For other servers it returns nil.
func (s *Server) OriginalKeys() []string {
	if copied, ok := s.upstream.(redisServer); ok {
		return copied.original.Keys
	}
	return nil
}

func (s *Server) openRedis(ctx context.Context, server tcpServer) (upstream, error) {
	original, err := rediscopy.Read(ctx, server.address)
	switch {
	case err == nil:
		return redisServer{server, original}, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	}
	return nil, fmt.Errorf("the sweep cannot copy Redis, because %w.\nTo let all runs write to your real server, replace this --dependency with %s", err, s.spec.flagsForServer())
}

type redisServer struct {
	tcpServer
	original *rediscopy.Original
}

func (s redisServer) start(ctx context.Context, p *Proxy) (handler, error) {
	own, err := s.original.Start(ctx)
	if err != nil {
		return nil, err
	}
	server := tcpServer{s.address.At(loopback, strconv.Itoa(own.Port))}
	return &tcpHandler{server: server, proxy: p, secrets: p.server.spec.Secrets(), redis: &redisCopy{Server: own, original: s.original}}, nil
}

// A redisCopy is the server of one run.
type redisCopy struct {
	*rediscopy.Server
	original *rediscopy.Original
	sessions atomic.Int64 // so far
	leases   leaseWatch
}

// redisOf returns nil for any other server.
func (p *Proxy) redisOf() *redisCopy {
	if h, ok := p.handler.(*tcpHandler); ok {
		return h.redis
	}
	return nil
}

// followRedis reads the next bytes of a connection to a copy.
func (e *exchanges) followRedis(data []byte) {
	own := e.handler.redis
	if own == nil {
		return
	}
	if e.session == nil {
		e.session, e.number = own.original.NewSession(), int(own.sessions.Add(1))
	}
	e.request = e.session.Feed(data)
	if e.request.Lacking != "" {
		e.failForLack(e.request.Lacking)
	}
}

// completeRedis adds to a call what its commands do.
func (e *exchanges) completeRedis(c *Call) {
	if e.session != nil {
		c.Writes, c.Txn, c.Conn, c.keys = e.request.Writes && !c.Chatter, e.request.Txn, e.number, e.request.Keys
		e.handler.redis.leases.ask(c)
	}
}

// Keys returns the keys of a run's Redis as tables, and the names of the tables whose keys have a time to live. For other servers it returns nil.
func (p *Proxy) Keys(ctx context.Context) (tables []Table, expiring []string, err error) {
	own := p.redisOf()
	if own == nil {
		return nil, nil, nil
	}
	tables, expiring, err = own.Tables(ctx, func(part string) bool {
		all := slices.Concat(words(part), strings.Split(part, "_"))
		return !slices.ContainsFunc(all, func(w string) bool { return !p.run.isShapeWord(w) })
	})
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", p.name(), err)
	}
	return tables, expiring, nil
}
