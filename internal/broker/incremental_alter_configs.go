package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// IncrementalAlterConfigs, versions 0 and 1, for topics, the broker and groups.
//
// Behavior:
//   - Operations set and delete configs, and append to lists or subtract from them.
//   - The operations on a resource take effect together, or not at all if one is invalid.
//   - Broker configs such as message.max.bytes also change the topics that do not set them.
//
// Differences from Apache Kafka:
//   - config.TopicSettings has all configs that have an effect here;
//   - unknown configs of a broker are accepted and not stored;
//   - there are no client metrics resources;
//   - the error for an unknown operation has a message.

func (b *Broker) incrementalAlterConfigs(node int32, r *kmsg.IncrementalAlterConfigsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.IncrementalAlterConfigsResponse)
	for i := range r.Resources {
		req := &r.Resources[i]
		err := b.alterResource(node, config.Resource{Type: req.ResourceType, Name: req.ResourceName}, true, req.Configs, r.ValidateOnly)
		result := kmsg.NewIncrementalAlterConfigsResponseResource()
		result.ResourceType, result.ResourceName = req.ResourceType, req.ResourceName
		result.ErrorCode, result.ErrorMessage = err.codeAndMessage()
		resp.Resources = append(resp.Resources, result)
	}
	return resp
}
