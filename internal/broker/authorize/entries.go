package authorize

import (
	"reflect"

	"github.com/fencepostmq/fencepost/internal/broker/acl"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the requests with a list of groups, transactional ids or config resources. Each entry is checked by itself.

func (c *call) checkEntries(req *wire.Request, serve serveFunc) wire.Reply {
	switch r := req.Body.(type) {
	case *kmsg.FindCoordinatorRequest:
		return checkEach(c, req, serve, "CoordinatorKeys", func(key string) permission { return toFind(r.CoordinatorType, key) })
	case *kmsg.DescribeGroupsRequest, *kmsg.ConsumerGroupDescribeRequest, *kmsg.StreamsGroupDescribeRequest:
		return checkEach(c, req, serve, "Groups", toDescribe)
	case *kmsg.ShareGroupDescribeRequest:
		return checkEach(c, req, serve, "GroupIDs", toDescribe)
	case *kmsg.DeleteGroupsRequest:
		return checkEach(c, req, serve, "Groups", func(id string) permission { return permission{remove, acl.Group(id)} })
	case *kmsg.OffsetFetchRequest:
		return checkEach(c, req, serve, "Groups", func(g kmsg.OffsetFetchRequestGroup) permission { return toDescribe(g.Group) })
	case *kmsg.DescribeShareGroupOffsetsRequest:
		return checkEach(c, req, serve, "Groups", func(g kmsg.DescribeShareGroupOffsetsRequestGroup) permission { return toDescribe(g.GroupID) })
	case *kmsg.DescribeTransactionsRequest:
		return checkEach(c, req, serve, "TransactionalIDs", func(id string) permission { return permission{describe, acl.Transaction(id)} })
	case *kmsg.DescribeConfigsRequest:
		return checkEach(c, req, serve, "Resources", func(e kmsg.DescribeConfigsRequestResource) permission {
			return permission{describeConfigs, ownerOfConfigs(e.ResourceType, e.ResourceName)}
		})
	case *kmsg.AlterConfigsRequest:
		return checkEach(c, req, serve, "Resources", func(e kmsg.AlterConfigsRequestResource) permission {
			return permission{alterConfigs, ownerOfConfigs(e.ResourceType, e.ResourceName)}
		})
	case *kmsg.IncrementalAlterConfigsRequest:
		return checkEach(c, req, serve, "Resources", func(e kmsg.IncrementalAlterConfigsRequestResource) permission {
			return permission{alterConfigs, ownerOfConfigs(e.ResourceType, e.ResourceName)}
		})
	}
	return serve(req)
}

func ownerOfConfigs(kind kmsg.ConfigResourceType, name string) acl.Resource {
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		return acl.Topic(name)
	case kmsg.ConfigResourceTypeGroupConfig:
		return acl.Group(name)
	}
	return acl.Cluster
}

// checkEach serves the entries of a list for which the client has the permission, and adds an error for each other entry. The
// request and its response both have the entries in one list.
func checkEach[E any](c *call, req *wire.Request, serve serveFunc, list string, needs func(E) permission) wire.Reply {
	var allowed []E
	var failures []kmsg.Response
	for _, entry := range fieldsOf(req.Body).FieldByName(list).Interface().([]E) {
		if p := needs(entry); c.lacks(p.op, p.resource) {
			failures = append(failures, failure(withList(req.Body, list, []E{entry}), p))
		} else {
			allowed = append(allowed, entry)
		}
	}
	if failures == nil {
		return serve(req)
	}
	reply := serve(req.WithBody(withList(req.Body, list, allowed)))
	for _, failed := range failures {
		appendEntries(reply.Response, failed)
	}
	reply.Result = reply.Response
	return reply
}

func fieldsOf(message any) reflect.Value { return reflect.ValueOf(message).Elem() }

// withList returns a copy of a request in which a list has other entries.
func withList[E any](req kmsg.Request, list string, entries []E) kmsg.Request {
	changed := kmsg.RequestForKey(req.Key())
	fieldsOf(changed).Set(fieldsOf(req))
	fieldsOf(changed).FieldByName(list).Set(reflect.ValueOf(entries))
	return changed
}

// appendEntries appends the entries of each list in one response to that list in another.
func appendEntries(to, from kmsg.Response) {
	for field, list := range fieldsOf(to).Fields() {
		if list.Kind() == reflect.Slice {
			list.Set(reflect.AppendSlice(list, fieldsOf(from).FieldByIndex(field.Index)))
		}
	}
}
