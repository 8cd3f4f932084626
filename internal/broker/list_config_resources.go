package broker

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ListConfigResources, versions 0 and 1.
//
// Behavior:
//   - Version 1 lists resources of some types, or of all types if the request names none.
//   - Version 0 lists client metrics, of which there are none.
//   - An unknown type is UNSUPPORTED_VERSION.
//
// Differences from Apache Kafka: it lists only groups with configs, and no broker loggers.

func (b *Broker) listConfigResources(r *kmsg.ListConfigResourcesRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.ListConfigResourcesResponse)
	if r.Version == 0 {
		return resp
	}
	b.mu.RLock()
	groups := b.configs.Groups()
	b.mu.RUnlock()
	resources := map[kmsg.ConfigResourceType][]string{
		kmsg.ConfigResourceTypeTopic:         b.Topics(),
		kmsg.ConfigResourceTypeBroker:        b.nodeNames(),
		kmsg.ConfigResourceTypeGroupConfig:   groups,
		kmsg.ConfigResourceTypeBrokerLogger:  nil,
		kmsg.ConfigResourceTypeClientMetrics: nil,
	}
	for _, kind := range r.ResourceTypes {
		if _, ok := resources[kmsg.ConfigResourceType(kind)]; !ok {
			resp.ErrorCode = kerr.UnsupportedVersion.Code
			return resp
		}
	}
	for _, kind := range []kmsg.ConfigResourceType{kmsg.ConfigResourceTypeGroupConfig, kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeTopic} {
		if len(r.ResourceTypes) > 0 && !slices.Contains(r.ResourceTypes, int8(kind)) {
			continue
		}
		for _, name := range resources[kind] {
			resp.ConfigResources = append(resp.ConfigResources, kmsg.ListConfigResourcesResponseConfigResource{Name: name, Type: int8(kind)})
		}
	}
	return resp
}

// nodeNames returns the ids of all brokers as names of resources.
func (b *Broker) nodeNames() (names []string) {
	for _, id := range b.nodes.IDs() {
		names = append(names, strconv.Itoa(int(id)))
	}
	return names
}
