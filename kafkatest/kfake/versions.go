package kfake

import (
	"context"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// MaxVersions lowers the versions that the brokers list and serve, such as to kversion.V2_8_0(). A request for a later version, or for
// an API that v lacks, closes its connection.
func MaxVersions(v *kversion.Versions) Opt { return func(s *settings) { s.versions = v } }

// needsKafka39 reports whether Kafka 4 has removed all versions of an API that the limits allow.
func needsKafka39(limits *kversion.Versions) bool {
	return limits != nil && slices.ContainsFunc(wire.APIs(), func(api wire.API) bool {
		highest, ok := limits.LookupMaxKeyVersion(api.Key)
		return ok && highest < api.Min
	})
}

// featureVersions has the request that came with each feature. A client that sees the feature relies on that version.
var featureVersions = map[string]struct {
	api     kmsg.Key
	version int16
}{
	"group.version":       {kmsg.ConsumerGroupHeartbeat, 1},
	"share.version":       {kmsg.ShareFetch, 1},
	"streams.version":     {kmsg.StreamsGroupHeartbeat, 0},
	"transaction.version": {kmsg.Produce, 12},
}

// A versionLimiter is the handler for MaxVersions.
type versionLimiter struct {
	next   wire.Handler
	limits *kversion.Versions
}

func limitVersions(next wire.Handler, limits *kversion.Versions) wire.Handler {
	if limits == nil {
		return next
	}
	return &versionLimiter{next, limits}
}

// highest returns the highest version of an API, or -1 for none.
func (l *versionLimiter) highest(api kmsg.Key) int16 {
	highest, ok := l.limits.LookupMaxKeyVersion(api.Int16())
	if !ok {
		highest = -1
	}
	if api == kmsg.ApiVersions { // a client needs it to learn the other limits
		return max(highest, 0)
	}
	return highest
}

func (l *versionLimiter) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	api, version := kmsg.Key(req.Body.Key()), req.Body.GetVersion()
	if req.Mode == wire.Internal || version <= l.highest(api) {
		reply := l.next.Handle(ctx, req)
		if resp, ok := reply.Response.(*kmsg.ApiVersionsResponse); ok {
			reply.Response = l.limited(*resp)
		}
		return reply
	}
	if api == kmsg.ApiVersions { // in version 0, as KIP-511 demands
		own := kmsg.ApiVersionsResponseApiKey{ApiKey: api.Int16(), MaxVersion: l.highest(api)}
		return wire.Reply{Response: &kmsg.ApiVersionsResponse{ErrorCode: kerr.UnsupportedVersion.Code, ApiKeys: []kmsg.ApiVersionsResponseApiKey{own}}}
	}
	return wire.Reply{Action: wire.Disconnect, Reason: wire.ReasonUnknownVersion, Detail: fmt.Sprintf("MaxVersions excludes version %d of %s", version, api.Name())}
}

// limited returns a response without the versions and features beyond the limits.
func (l *versionLimiter) limited(resp kmsg.ApiVersionsResponse) *kmsg.ApiVersionsResponse {
	all := resp.ApiKeys
	resp.ApiKeys = nil
	for _, k := range all {
		k.MaxVersion = min(k.MaxVersion, l.highest(kmsg.Key(k.ApiKey)))
		if k.MaxVersion >= k.MinVersion {
			resp.ApiKeys = append(resp.ApiKeys, k)
		}
	}
	resp.SupportedFeatures = slices.DeleteFunc(slices.Clone(resp.SupportedFeatures), func(f kmsg.ApiVersionsResponseSupportedFeature) bool { return l.lacks(f.Name) })
	resp.FinalizedFeatures = slices.DeleteFunc(slices.Clone(resp.FinalizedFeatures), func(f kmsg.ApiVersionsResponseFinalizedFeature) bool { return l.lacks(f.Name) })
	return &resp
}

func (l *versionLimiter) lacks(feature string) bool {
	needed := featureVersions[feature]
	return l.highest(needed.api) < needed.version
}
