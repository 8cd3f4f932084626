package web

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/admin"
)

func TestGroups(t *testing.T) {
	if got := decode[[]Group](t, newHarness(t).get("/groups")); len(got) != 1 || got[0].Name != "billing" {
		t.Errorf("got %+v", got)
	}
}

func TestGroupsWithoutBrokers(t *testing.T) {
	h := newHarness(t)
	h.server.o.Groups = func(context.Context) ([]Group, error) { return nil, nil }
	if got := decode[[]Group](t, h.get("/groups")); len(got) != 0 {
		t.Errorf("got %+v", got)
	}
	if err := h.server.o.Cluster.StopBroker(1); err != nil {
		t.Fatal(err)
	}
	wantError(t, h.get("/groups"), 409, Error{Message: "the groups cannot be listed: no broker is running"})
}

func TestRebalance(t *testing.T) {
	w := newHarness(t).do(httpCall{method: "POST", path: "/rebalance?group=billing"})
	wantError(t, w, 404, Error{Message: `there is no consumer group "billing" with members, nor any other`, Want: "/rebalance?group=NAME"})
}

// onlyBilling is a cluster with one group, one position and one transaction, for which every other wait times out.
type onlyBilling struct{}

func (onlyBilling) find(name string) error {
	if name != "billing" {
		return admin.ErrNotFound
	}
	return nil
}

func (c onlyBilling) RemoveMembers(_ context.Context, group string, _ ...string) error {
	return c.find(group)
}
func (c onlyBilling) AbortTransaction(_ context.Context, id string) error       { return c.find(id) }
func (c onlyBilling) WaitAssigned(_ context.Context, group string, _ int) error { return c.find(group) }
func (c onlyBilling) WaitConsumed(_ context.Context, group, _ string) error     { return c.find(group) }
func (c onlyBilling) WaitRecords(_ context.Context, topic string, _ int) error  { return c.find(topic) }
func (onlyBilling) Positions() []admin.Position                                 { return []admin.Position{{Topic: "orders"}} }

func (onlyBilling) Transactions(context.Context) ([]admin.Transaction, error) {
	return []admin.Transaction{{ID: "billing", Partitions: map[string][]int32{"orders": {0}}}}, nil
}

// TestClientsStatus also compares each response with openapi.yaml.
func TestClientsStatus(t *testing.T) {
	h := newHarness(t)
	h.server.o.Clients = onlyBilling{}
	h.server.o.DeleteGroup = func(_ context.Context, group string) error {
		return map[string]error{"other": admin.ErrNotFound, "busy": errors.New("it has members")}[group]
	}
	for request, want := range map[string]int{
		"GET /positions": 200, "GET /transactions": 200,
		"DELETE /groups/billing/members?member=a&member=b": 204, "DELETE /groups/other/members": 404,
		"DELETE /groups/billing": 204, "DELETE /groups/other": 404, "DELETE /groups/busy": 409,
		"POST /transactions/billing/abort": 204, "POST /transactions/other/abort": 404,
		"GET /wait/assigned?group=billing&members=2": 204, "GET /wait/assigned?group=other": 504,
		"GET /wait/assigned": 400, "GET /wait/assigned?group=billing&members=0": 400,
		"GET /wait/consumed?group=billing&topic=orders&timeout=0s": 204, "GET /wait/consumed?group=other&topic=orders": 504,
		"GET /wait/consumed?group=billing": 400, "GET /wait/consumed?group=billing&topic=orders&timeout=5": 400,
		"GET /wait/records?topic=billing&count=0": 204, "GET /wait/records?topic=other&count=1": 504, "GET /wait/records?topic=billing": 400,
	} {
		method, path, _ := strings.Cut(request, " ")
		if w := h.do(httpCall{method: method, path: path}); w.Code != want {
			t.Errorf("%s: got %d %s, want %d", request, w.Code, w.Body, want)
		}
	}
}
