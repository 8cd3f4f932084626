// Package realcluster makes the gateway to a real cluster the backend of a server.
package realcluster

import (
	"context"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/gateway"
	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/backend"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/zap"
)

type realCluster struct {
	*gateway.Gateway
	journal *journal.Journal
	server  *wire.Server
}

// At returns the cluster that a configuration describes.
func At(c *upstream.Config) server.Upstream { return connector{c} }

type connector struct{ config *upstream.Config }

func (c connector) Connect(host *listener.Host, config *server.Config) (_ backend.Backend, err error) {
	if unused := c.config.Unused; unused != nil {
		config.Log.Warn("the properties file has no effect", zap.String("problem", unused.Problem), zap.String("try", unused.Try))
	}
	r := new(realCluster)
	r.Gateway, err = gateway.New(context.Background(), gateway.Options{
		Upstream: c.config, NewBroker: host.ListenFor, SetReachable: host.SetReachable, IsOwn: host.IsOwn, Log: config.Log,
		Protected: config.Protected, Run: config.Run,
		TopicReplaced: func(name string) { r.journal.DeleteTopic(name) }, // the journal does not exist yet
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

func (r *realCluster) Attach(j *journal.Journal, s *wire.Server, f *fault.Injector) {
	r.journal, r.server = j, s
	s.PassUnserved, s.MayPipeline = true, f.MayPipeline
}

func (r *realCluster) IsReal() bool                  { return true }
func (r *realCluster) SetCrashed(int32)              {}
func (r *realCluster) RemovePendingMembers(string)   {}
func (r *realCluster) ExpireTransaction(string) bool { return false }
func (r *realCluster) ExpireOffsets()                {}
func (r *realCluster) DisableCompaction(error)       {}
func (r *realCluster) Retention(string) int64        { return -1 }
func (r *realCluster) ProducerTag() producer.Tag     { return 0 }
func (r *realCluster) PortOrder() backend.PortOrder  { return r.Gateway }

func (r *realCluster) Memory(what string) (*broker.Broker, error) {
	return nil, fmt.Errorf("%s is %w", what, gateway.ErrNotPossible)
}

func (r *realCluster) OpenClient(options ...kgo.Opt) (*kgo.Client, func(), error) {
	client, err := kgo.NewClient(append(options, r.ClientOptions()...)...)
	return client, client.Close, err
}

func (r *realCluster) Drain(ctx context.Context) {
	r.PollClients()
	if r.server.Drain(ctx) != nil { // another process may keep a connection open, or a broker hangs
		r.EndRequests()
	}
}

func (r *realCluster) Settle(ctx context.Context) {
	r.journal.AwaitResults(ctx)
	r.journal.ReadLog(ctx) // after Close the cluster cannot be read
}

func (r *realCluster) Close(ctx context.Context) {
	r.journal.ReadLog(ctx)
	r.Gateway.Close()
	r.journal.AwaitResults(ctx)
}
