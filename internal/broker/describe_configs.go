package broker

import (
	"net"
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeConfigs, versions 1 to 4, for topics, the broker and groups. A broker without a name
// stands for the defaults of the cluster.
//
// Behavior:
//   - Without names, or with an empty list, the response has all configs of a resource.
//   - It leaves out names of unknown configs.
//   - An unknown resource type is an error for the whole request.
//
// Differences from Apache Kafka:
//   - the configs of the broker are a part of Kafka's;
//   - only the client's own listener is described;
//   - there are no client metrics and broker loggers;
//   - the message for an unknown resource type names the type.

// maxDescribedConfigs limits the response, because a small request can name a topic many times.
const maxDescribedConfigs = 50_000

func (b *Broker) describeConfigs(request *wire.Request) kmsg.Response {
	r := request.Body.(*kmsg.DescribeConfigsRequest)
	for i := range r.Resources {
		switch kind := r.Resources[i].ResourceType; kind {
		case kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeGroupConfig:
		default:
			err := errorf(kerr.InvalidRequest, "Unknown resource type %d", kind)
			return wire.ErrorResponse(r, err.code, err.text)
		}
	}
	resp := r.ResponseKind().(*kmsg.DescribeConfigsResponse)
	n := 0
	for i := range r.Resources {
		req := &r.Resources[i]
		result := kmsg.NewDescribeConfigsResponseResource()
		result.ResourceType, result.ResourceName = req.ResourceType, req.ResourceName
		var err *apiError
		if n < maxDescribedConfigs {
			result.Configs, err = b.describeResource(request.Conn.AdvertisedAddr, r, req)
		} else {
			err = errorf(kerr.PolicyViolation, "A response has at most %d configs. Request fewer resources.", maxDescribedConfigs)
		}
		if result.ErrorCode, result.ErrorMessage = err.codeAndMessage(); result.ErrorMessage == nil {
			result.ErrorMessage = new(string) // as in Kafka
		}
		n += 1 + len(result.Configs)
		resp.Resources = append(resp.Resources, result)
	}
	return resp
}

func (b *Broker) describeResource(at wire.AdvertisedAddr, r *kmsg.DescribeConfigsRequest, req *kmsg.DescribeConfigsRequestResource) ([]kmsg.DescribeConfigsResponseResourceConfig, *apiError) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	switch req.ResourceType {
	case kmsg.ConfigResourceTypeTopic:
		if problem := config.TopicNameProblem(req.ResourceName); problem != "" {
			return nil, errorf(kerr.InvalidTopicException, "Topic name is invalid: %s", problem)
		}
		if b.topics[req.ResourceName] == nil {
			return nil, errorf(kerr.UnknownTopicOrPartition, "")
		}
	case kmsg.ConfigResourceTypeBroker:
		if err := checkBrokerID(at.Node, req.ResourceName, "Broker", " or empty string"); err != nil {
			return nil, err
		}
	default:
		if req.ResourceName == "" {
			return nil, errorf(kerr.InvalidRequest, "Group name must not be empty")
		}
	}
	resource := config.Resource{Type: req.ResourceType, Name: req.ResourceName}
	configs := b.configs.Describe(resource, b.configs.Values(resource))
	configs = slices.DeleteFunc(configs, func(c kmsg.DescribeConfigsResponseResourceConfig) bool {
		return len(req.ConfigNames) > 0 && !slices.Contains(req.ConfigNames, c.Name)
	})
	for i := range configs {
		if name := configs[i].Name; name == "listeners" || name == "advertised.listeners" {
			configs[i].Value, configs[i].Source, configs[i].ConfigSynonyms = new(listenerURL(at)), kmsg.ConfigSourceStaticBrokerConfig, nil
		}
		if !r.IncludeSynonyms {
			configs[i].ConfigSynonyms = nil
		}
		if !r.IncludeDocumentation {
			configs[i].Documentation = nil
		}
	}
	return configs, nil
}

func listenerURL(at wire.AdvertisedAddr) string {
	protocol := "PLAINTEXT"
	if at.TLS != nil {
		protocol = "SSL"
	}
	if at.Users != nil {
		protocol = "SASL_" + protocol
	}
	return protocol + "://" + net.JoinHostPort(at.Host, strconv.Itoa(int(at.Port)))
}
