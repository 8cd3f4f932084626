package journal

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// recordRequest records a request of another API than Produce if a fault rule fired on it.
func (j *Journal) recordRequest(r *request, reply *wire.Reply) {
	if len(reply.Fired) == 0 {
		return
	}
	req := r.req
	api, _ := wire.LookupKnown(req.Body.Key())
	j.mu.Lock()
	defer j.mu.Unlock()
	j.firedLocked(r, reply)
	e := j.state.events.next()
	e.begin(KindRequest, req, api.Name, time.Now())
	e.Rules, e.Result.Outcome, e.Response.Status = rulesOn(reply.Fired, nil), NotReceived, statusOf(req, 1, reply)
	if reply.Result != nil {
		e.Result.Outcome = Processed
	}
	if e.Response.Status == Returned {
		e.Response.Code = wire.FirstError(reply.Response)
		e.Response.Error = wire.ErrorText(e.Response.Code)
	}
	j.addLocked(e)
}

// firedLocked records that fault rules fired on a request.
func (j *Journal) firedLocked(r *request, reply *wire.Reply) {
	if r.state != j.state {
		return
	}
	_, isProduce := r.req.Body.(*kmsg.ProduceRequest)
	for _, f := range reply.Fired {
		j.state.history.fault(r.at, facts.FaultSource{Rule: f.Rule, AtProduce: isProduce})
	}
	if reply.Action == wire.Disconnect {
		j.state.history.reset(r.req.Conn.ID, firedRules(reply.Fired))
	}
}
