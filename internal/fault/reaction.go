package fault

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Reaction is what has followed the first firing of a rule. The zero value is that of a rule that has not fired.
type Reaction struct {
	FiredAt          time.Time
	Client, Software string    // of the request that it has fired on
	BeforeProduce    bool      // no Produce request had arrived by then
	SentAgain        bool      // a retry of a batch has arrived since, or for another API a further request
	Outlasted        *Retrying // nil unless a client has outlasted the rule's outage
	RejectedAt       time.Time // when the rule's outage has last rejected a batch
	AwaitsRefresh    bool      // the rule hides a topic, and no Metadata response has lacked it yet
}

// A Retrying is a client that was still retrying when an outage ended.
type Retrying struct {
	Client, Software string // see wire.Request
	Plain            bool   // its batch has no producer id
	HitLimit         bool   // the outage has ended early, because it had rejected too much
}

// Reaction returns what has followed the firing of a rule, given by its name or its text. The error is ErrNoSuchRule.
func (in *Injector) Reaction(nameOrRule string) (Reaction, error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	a, err := in.findLocked(nameOrRule)
	if err != nil {
		return Reaction{}, err
	}
	r := a.reaction
	r.AwaitsRefresh = a.hiding.Load() != nil
	if o := a.outage.Load(); o != nil {
		r.Outlasted, r.RejectedAt = o.reaction()
	}
	return r, nil
}

// Exhaust keeps a rule from firing again. Unlike a removed rule, it still follows the client's reaction.
func (in *Injector) Exhaust(nameOrRule string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if a, err := in.findLocked(nameOrRule); err == nil {
		a.ends = time.Now()
	}
}

// beginReactionLocked records the first firing of a rule.
func (in *Injector) beginReactionLocked(a *activeRule, req *wire.Request) {
	produces := in.requests[kmsg.Produce].Load() - a.requestsAtStart[kmsg.Produce]
	a.reaction = Reaction{FiredAt: time.Now(), Client: req.Client, Software: req.Software, BeforeProduce: produces == 0}
}

// followReaction records a request for the API of a rule that has fired.
func (a *activeRule) followReaction(targets []target) {
	for i := range targets {
		if targets[i].batch != batchNew {
			a.reaction.SentAgain = true
		}
	}
}
