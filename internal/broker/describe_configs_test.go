package broker

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestDescribeConfigs(t *testing.T) {
	everyVersion(t, kmsg.DescribeConfigs, func(t *testing.T, version int16) {
		_, c := startWithTopics(t, "t")
		for _, include := range []bool{false, true} {
			req := describeConfigsRequest(version, config.Topic("t"), "segment.bytes", "no.such.key")
			req.IncludeSynonyms, req.IncludeDocumentation = include, include
			r := c.do(req).(*kmsg.DescribeConfigsResponse).Resources[0]
			want(t, "message", stringOrNull(r.ErrorMessage), "")
			want(t, "configs", len(r.Configs), 1)
			want(t, "synonyms", len(r.Configs[0].ConfigSynonyms) > 0, include)
			if version >= 3 {
				want(t, "documentation", r.Configs[0].Documentation != nil, include)
				want(t, "type", r.Configs[0].ConfigType, kmsg.ConfigTypeInt)
			}
		}
		req := describeConfigsRequest(version, config.Topic("t"))
		want(t, "all configs", len(configValues(c.do(req))), 37)
		req.Resources[0].ConfigNames = []string{}
		want(t, "all configs", len(configValues(c.do(req))), 37)
	})
	c := startBroker(t, Options{Partitions: 3}).connect()
	want(t, "broker config", c.configValue(thisBroker, "num.partitions"), "3")
	want(t, "cluster configs", configValues(c.do(describeConfigsRequest(4, config.Cluster))), []string{"min.insync.replicas=1"})
	want(t, "group config", c.configValue(groupResource("g"), "consumer.session.timeout.ms"), "45000")
}

func TestDescribeConfigsErrors(t *testing.T) {
	_, c := startWithTopics(t, "t")
	for _, tt := range []struct {
		resource config.Resource
		want     string
	}{
		{config.Topic("no"), "UNKNOWN_TOPIC_OR_PARTITION "},
		{config.Topic(""), "INVALID_TOPIC_EXCEPTION Topic name is invalid: the empty string is not allowed"},
		{config.Resource{Type: kmsg.ConfigResourceTypeBroker, Name: "7"}, "INVALID_REQUEST Unexpected broker id, expected 1 or empty string, but received 7"},
		{config.Resource{Type: kmsg.ConfigResourceTypeBroker, Name: "abc"}, "INVALID_REQUEST Broker id must be an integer, but it is: abc"},
		{groupResource(""), "INVALID_REQUEST Group name must not be empty"},
	} {
		req := describeConfigsRequest(4, tt.resource, "retention.ms")
		req.Resources = append(req.Resources, describeConfigsRequest(4, config.Topic("t"), "retention.ms").Resources...)
		resp := c.do(req).(*kmsg.DescribeConfigsResponse)
		want(t, "error", codeName(resp.Resources[0].ErrorCode)+" "+stringOrNull(resp.Resources[0].ErrorMessage), tt.want)
		want(t, "the other resource", configValues(resp), []string{"retention.ms=604800000"})
	}

	t.Run("unknown type", func(t *testing.T) {
		req := describeConfigsRequest(4, config.Topic("t"))
		req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: 3, ResourceName: "x"})
		for _, r := range c.do(req).(*kmsg.DescribeConfigsResponse).Resources {
			want(t, "error", codeName(r.ErrorCode)+" "+stringOrNull(r.ErrorMessage), "INVALID_REQUEST Unknown resource type 3")
			want(t, "configs", len(r.Configs), 0)
		}
	})
	t.Run("too many configs", func(t *testing.T) {
		req := describeConfigsRequest(4, config.Topic("t"))
		for range 2000 {
			req.Resources = append(req.Resources, req.Resources[0])
		}
		resp := c.do(req).(*kmsg.DescribeConfigsResponse)
		wantCode(t, resp.Resources[2000].ErrorCode, "POLICY_VIOLATION")
		if n := len(configValues(resp)); n > maxDescribedConfigs+37 {
			t.Errorf("the response has %d configs", n)
		}
	})
}

func TestListConfigResources(t *testing.T) {
	_, c := startWithTopics(t, "b", "a")
	c.alterConfigs(groupResource("g2"), "consumer.session.timeout.ms=50000")
	c.alterConfigs(groupResource("g1"), "consumer.session.timeout.ms=50000")
	want(t, "all types", configResources(c.do(listConfigResourcesRequest(1))), []string{"32 g1", "32 g2", "4 1", "2 a", "2 b"})
	want(t, "topics", configResources(c.do(listConfigResourcesRequest(1, kmsg.ConfigResourceTypeTopic))), []string{"2 a", "2 b"})
	want(t, "client metrics", configResources(c.do(listConfigResourcesRequest(1, kmsg.ConfigResourceTypeClientMetrics))), nil)
	resp := c.do(listConfigResourcesRequest(1, 99)).(*kmsg.ListConfigResourcesResponse)
	wantCode(t, resp.ErrorCode, "UNSUPPORTED_VERSION")
}
