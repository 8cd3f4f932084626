package kfake

import (
	"reflect"
	"slices"

	"github.com/fencepostmq/fencepost/internal/server/intercept"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file splits a request about several groups or transactional ids, such as DescribeGroups, because a Fault may be for one of them.

// idList returns the list of groups or transactional ids in a request or a response, or the zero Value.
func idList(message any) reflect.Value {
	for _, name := range []string{"Groups", "GroupIDs", "CoordinatorKeys", "Coordinators", "TransactionalIDs", "TransactionStates"} {
		if list := reflect.ValueOf(message).Elem().FieldByName(name); list.IsValid() {
			return list
		}
	}
	return reflect.Value{}
}

// splitIDs returns a request with the ids that match, and one with the others. others is nil if there are none. matches gets a
// request with one id.
func splitIDs(req *wire.Request, matches func(*wire.Request) bool) (matching, others *wire.Request) {
	ids := idList(req.Body)
	if !ids.IsValid() {
		return req, nil
	}
	with := func(ids reflect.Value) *wire.Request {
		body := intercept.Clone(req.Body)
		idList(body).Set(ids)
		return req.WithBody(body)
	}
	in, out := reflect.Zero(ids.Type()), reflect.Zero(ids.Type())
	for i := range ids.Len() {
		if matches(with(ids.Slice(i, i+1))) {
			in = reflect.Append(in, ids.Index(i))
		} else {
			out = reflect.Append(out, ids.Index(i))
		}
	}
	if out.Len() == 0 {
		return req, nil
	}
	return with(in), with(out)
}

// mergeIDs joins the replies to the two requests of splitIDs.
func mergeIDs(a, b wire.Reply) wire.Reply {
	merged := a
	if b.Action != wire.Respond {
		merged = b
	} else if a.Action == wire.Respond {
		merged.Response = appendIDs(a.Response, b.Response)
	}
	merged.Result, merged.Fired = appendIDs(a.Result, b.Result), slices.Concat(a.Fired, b.Fired)
	return merged
}

// appendIDs returns a response with the entries of two, either of which may be nil.
func appendIDs(a, b kmsg.Response) kmsg.Response {
	if a == nil {
		return b
	}
	if b == nil {
		return a
	}
	a = intercept.Clone(a)
	idList(a).Set(reflect.AppendSlice(idList(a), idList(b)))
	return a
}
