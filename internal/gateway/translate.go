package gateway

import (
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// translate adapts a response to the clients of the gateway. responseTo has to know each kind that it reads.
func (g *Gateway) translate(req *wire.Request, response kmsg.Response) {
	g.learnFrom(response)
	restrict(req, response)
	g.replaceAddresses(req.Conn, response)
	g.addTopicNames(response)
	if fetch, ok := response.(*kmsg.FetchResponse); ok {
		attachRecords(req.Conn, fetch)
	}
}

// learnFrom updates what the gateway knows of the brokers and topics.
func (g *Gateway) learnFrom(response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.MetadataResponse:
		g.update(r)
	case *kmsg.DeleteTopicsResponse:
		g.forgetDeleted(r)
	}
}

// restrict removes the API versions and SASL mechanisms that do not work through the gateway.
func restrict(req *wire.Request, response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.ApiVersionsResponse:
		limitVersions(req.Conn.Release(), r)
	case *kmsg.SASLHandshakeResponse:
		withoutHostMechanisms(req.Body.(*kmsg.SASLHandshakeRequest), r)
	}
}

// addTopicNames names the topics that a response has only by id, because faults and the verdict need names.
func (g *Gateway) addTopicNames(response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		for i := range r.Topics {
			g.name(&r.Topics[i].Topic, r.Topics[i].TopicID)
		}
	case *kmsg.FetchResponse:
		for i := range r.Topics {
			g.name(&r.Topics[i].Topic, r.Topics[i].TopicID)
		}
	case *kmsg.OffsetFetchResponse:
		for i := range r.Groups {
			for j := range r.Groups[i].Topics {
				t := &r.Groups[i].Topics[j]
				g.name(&t.Topic, t.TopicID)
			}
		}
	}
}

// attachRecords lets the connection write the records of a response without a copy.
func attachRecords(conn *wire.Conn, r *kmsg.FetchResponse) {
	for i := range r.Topics {
		for j := range r.Topics[i].Partitions {
			conn.AttachRecords(r.Topics[i].Partitions[j].RecordBatches, nil)
		}
	}
}

func (g *Gateway) name(topic *string, id [16]byte) {
	if *topic == "" {
		*topic = g.TopicName(id)
	}
}

// limitVersions removes the APIs and versions that the gateway cannot read.
func limitVersions(release wire.Release, resp *kmsg.ApiVersionsResponse) {
	common := resp.ApiKeys[:0]
	for _, k := range resp.ApiKeys {
		api, ok := release.LookupKnown(k.ApiKey)
		ours := release.Entry(api)
		k.MinVersion, k.MaxVersion = max(k.MinVersion, ours.MinVersion), min(k.MaxVersion, ours.MaxVersion)
		if ok && k.MinVersion <= k.MaxVersion {
			common = append(common, k)
		}
	}
	resp.ApiKeys = common
}
