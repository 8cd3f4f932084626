package broker

import (
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var thisBroker = config.Resource{Type: kmsg.ConfigResourceTypeBroker, Name: "1"}

func groupResource(name string) config.Resource {
	return config.Resource{Type: kmsg.ConfigResourceTypeGroupConfig, Name: name}
}

func describeConfigsRequest(version int16, r config.Resource, names ...string) *kmsg.DescribeConfigsRequest {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Version = version
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: r.Type, ResourceName: r.Name, ConfigNames: names}}
	return req
}

// configValues lists the configs of a response as "name=value".
func configValues(resp kmsg.Response) []string {
	var values []string
	for _, r := range resp.(*kmsg.DescribeConfigsResponse).Resources {
		for _, c := range r.Configs {
			values = append(values, c.Name+"="+stringOrNull(c.Value))
		}
	}
	return values
}

// configValue returns the value of one config.
func (c *client) configValue(r config.Resource, name string) string {
	c.t.Helper()
	values := configValues(c.do(describeConfigsRequest(maxVersion(c.t, kmsg.DescribeConfigs), r, name)))
	if len(values) != 1 {
		c.t.Fatalf("%s: got %q", name, values)
	}
	return strings.TrimPrefix(values[0], name+"=")
}

// alterConfigsRequest sets configs, each "name=value", or "name" for null.
func alterConfigsRequest(version int16, r config.Resource, configs ...string) *kmsg.AlterConfigsRequest {
	resource := kmsg.AlterConfigsRequestResource{ResourceType: r.Type, ResourceName: r.Name}
	for _, c := range configOperations("set", configs) {
		resource.Configs = append(resource.Configs, kmsg.AlterConfigsRequestResourceConfig{Name: c.Name, Value: c.Value})
	}
	req := kmsg.NewPtrAlterConfigsRequest()
	req.Version, req.Resources = version, append(req.Resources, resource)
	return req
}

// incrementalAlterConfigsRequest applies an operation, such as "set" or "delete", to configs.
func incrementalAlterConfigsRequest(version int16, r config.Resource, operation string, configs ...string) *kmsg.IncrementalAlterConfigsRequest {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Version = version
	req.Resources = append(req.Resources, kmsg.IncrementalAlterConfigsRequestResource{
		ResourceType: r.Type, ResourceName: r.Name, Configs: configOperations(operation, configs),
	})
	return req
}

func configOperations(operation string, configs []string) (all []configOperation) {
	op := map[string]kmsg.IncrementalAlterConfigOp{
		"set": kmsg.IncrementalAlterConfigOpSet, "delete": kmsg.IncrementalAlterConfigOpDelete,
		"append": kmsg.IncrementalAlterConfigOpAppend, "subtract": kmsg.IncrementalAlterConfigOpSubtract, "unknown": 9,
	}[operation]
	for _, c := range configs {
		o := configOperation{Name: c, Op: op}
		if name, value, ok := strings.Cut(c, "="); ok {
			o.Name, o.Value = name, &value
		}
		all = append(all, o)
	}
	return all
}

// alterResults lists the results of an alteration as "resource code message".
func alterResults(resp kmsg.Response) (results []string) {
	add := func(name string, code int16, message *string) {
		results = append(results, name+" "+codeName(code)+" "+stringOrNull(message))
	}
	switch resp := resp.(type) {
	case *kmsg.AlterConfigsResponse:
		for _, r := range resp.Resources {
			add(r.ResourceName, r.ErrorCode, r.ErrorMessage)
		}
	case *kmsg.IncrementalAlterConfigsResponse:
		for _, r := range resp.Resources {
			add(r.ResourceName, r.ErrorCode, r.ErrorMessage)
		}
	}
	return results
}

// incrementalAlterConfigs returns "code message".
func (c *client) incrementalAlterConfigs(r config.Resource, operation string, configs ...string) string {
	c.t.Helper()
	req := incrementalAlterConfigsRequest(maxVersion(c.t, kmsg.IncrementalAlterConfigs), r, operation, configs...)
	return strings.TrimPrefix(alterResults(c.do(req))[0], r.Name+" ")
}

// alterConfigs returns "code message".
func (c *client) alterConfigs(r config.Resource, configs ...string) string {
	c.t.Helper()
	req := alterConfigsRequest(maxVersion(c.t, kmsg.AlterConfigs), r, configs...)
	return strings.TrimPrefix(alterResults(c.do(req))[0], r.Name+" ")
}

func listConfigResourcesRequest(version int16, types ...kmsg.ConfigResourceType) *kmsg.ListConfigResourcesRequest {
	req := kmsg.NewPtrListConfigResourcesRequest()
	req.Version = version
	for _, kind := range types {
		req.ResourceTypes = append(req.ResourceTypes, int8(kind))
	}
	return req
}

// configResources lists the resources of a response as "type name".
func configResources(resp kmsg.Response) (all []string) {
	for _, r := range resp.(*kmsg.ListConfigResourcesResponse).ConfigResources {
		all = append(all, fmt.Sprint(r.Type, " ", r.Name))
	}
	return all
}
