package kfake_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var listGroups = kmsg.ListGroups.Int16() // no client sends it by itself

// list sends ListGroups to a broker once, and returns its error.
func (r rig) list(client *kgo.Client, node int) error {
	resp, err := client.Broker(node).Request(r.ctx, kmsg.NewPtrListGroupsRequest())
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.(*kmsg.ListGroupsResponse).ErrorCode)
}

func rejectList(req kmsg.Request) (kmsg.Response, error, bool) {
	resp := req.ResponseKind().(*kmsg.ListGroupsResponse)
	resp.ErrorCode = kerr.InvalidRequest.Code
	return resp, nil, true
}

func TestControl(t *testing.T) {
	virtually(t, "handles one request", func(t *testing.T, r rig) {
		r.ControlKey(listGroups, rejectList)
		client := r.client()
		wantError(t, "first", r.list(client, 0), kerr.InvalidRequest)
		wantError(t, "second", r.list(client, 0), nil)
	})
	virtually(t, "is kept until it is dropped", func(t *testing.T, r rig) {
		calls := 0
		r.ControlKey(listGroups, func(req kmsg.Request) (kmsg.Response, error, bool) {
			calls++
			switch calls {
			case 1:
				r.KeepControl()
			case 3:
				r.DropControl()
			}
			return rejectList(req)
		})
		client := r.client()
		for i, expected := range []error{kerr.InvalidRequest, kerr.InvalidRequest, kerr.InvalidRequest, nil} {
			wantError(t, fmt.Sprint("request ", i), r.list(client, 0), expected)
		}
	})
	virtually(t, "order", func(t *testing.T, r rig) {
		var calls []string
		watch := func(name string) func(kmsg.Request) (kmsg.Response, error, bool) {
			return func(req kmsg.Request) (kmsg.Response, error, bool) {
				if req.Key() == listGroups {
					calls = append(calls, fmt.Sprint(name, r.CurrentNode()))
				}
				return nil, nil, false
			}
		}
		r.Control(watch("all"))
		r.ControlKey(listGroups, watch("first"))
		r.ControlKey(listGroups, watch("second"))
		must(t, r.list(r.client(), 2))
		want(t, "calls", calls, []string{"first2", "second2", "all2"})
		want(t, "node outside of a function", r.CurrentNode(), -1)
	})
	virtually(t, "closes the connection", func(t *testing.T, r rig) {
		r.ControlKey(listGroups, func(kmsg.Request) (kmsg.Response, error, bool) { return nil, errors.New("close it"), true })
		want(t, "the request fails", r.list(r.client(), 0) != nil, true)
	})
	virtually(t, "changes the request", func(t *testing.T, r rig) {
		r.ControlKey(kmsg.CreateTopics.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
			req.(*kmsg.CreateTopicsRequest).Topics[0].NumPartitions = 7
			return nil, nil, false
		})
		req := kmsg.CreateTopicsRequest{TimeoutMillis: 1000, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "new", NumPartitions: 1, ReplicationFactor: 1}}}
		_, err := req.RequestWith(r.ctx, r.client())
		must(t, err)
		want(t, "partitions", len(r.PartitionInfos("new")), 7)
	})
	virtually(t, "calls the cluster", func(t *testing.T, r rig) {
		r.ControlKey(listGroups, func(kmsg.Request) (kmsg.Response, error, bool) {
			r.DropControl()
			r.ControlKey(listGroups, rejectList)
			return nil, r.CreateTopic("new", 1, nil), false
		})
		client := r.client()
		must(t, r.list(client, 0))
		want(t, "the topic exists", r.TopicInfo("new") != nil, true)
		wantError(t, "the next request", r.list(client, 0), kerr.InvalidRequest)
	})
}

func TestSleepControl(t *testing.T) {
	virtually(t, "lets others pass", func(t *testing.T, r rig) {
		wake := make(chan struct{})
		r.ControlKey(listGroups, func(req kmsg.Request) (kmsg.Response, error, bool) {
			if r.CurrentNode() != 0 {
				return nil, nil, false
			}
			r.SleepControl(func() { <-wake })
			return rejectList(req)
		})
		result, client := make(chan error, 1), r.client()
		go func() { result <- r.list(client, 0) }()
		synctest.Wait()
		must(t, r.list(r.client(), 1))
		want(t, "results before it wakes", len(result), 0)
		close(wake)
		wantError(t, "the sleeper", <-result, kerr.InvalidRequest)
	})
}
