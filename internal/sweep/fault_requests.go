package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// The faults of this file are fault rules at the broker, which programs that end meet, too.

const failedWrites = "writes that fail or lose their response"

var fatalFault = &Fault{
	Name: faultFatal, Trouble: troubleFailure, Needs: needsWrite, Moment: "a fatal error {}", Tried: failedWrites, Script: playRule,
	AtRequest: &AtRequest{Moment: "a Produce of " + theProcess + " got a fatal error", Cells: atProduce(hit{before, faultFatal, stage.Action(fatal.produce), firstAttempt})},
	Cells: func(l *Load) ([]Trial, []Untried) {
		action := stage.Action(fatal.produce)
		return append(l.trials(l.produces(), before, faultFatal, action), l.inEachTopic(faultFatal, action)...), nil
	},
}

var disconnectFault = &Fault{
	Name: faultDisconnect, Trouble: troubleFailure, Needs: needsWrite, Moment: "a disconnect {}", Tried: failedWrites, Script: playRule,
	AtRequest: &AtRequest{Moment: theProcess + " lost the response to a Produce", Cells: atProduce(hit{after, faultDisconnect, "disconnect", firstAttempt})},
	Cells: func(l *Load) ([]Trial, []Untried) {
		at := func(t target, phase string) []Trial { return l.trials(t, phase, faultDisconnect, "disconnect") }
		return slices.Concat(at(l.acknowledgements(), before), at(l.acknowledgements(), after), at(l.produces(), after)), nil
	},
}

var outageFault = &Fault{
	Name: faultOutage, Trouble: troubleFailure, Needs: needsWrite, Moment: "the partitions had no leader for 3 s", Tried: failedWrites, Script: playRule, Slow: true,
	AtRequest: &AtRequest{Moment: theProcess + " found no leader for 3 s", Cells: atProduce(hit{before, faultOutage, outageAction, outageLength})},
	Cells: func(l *Load) ([]Trial, []Untried) {
		return l.trials(target{"produce", topicCondition(l.Outputs) + outageLength, min(1, l.Produces)}, before, faultOutage, outageAction), nil
	},
}

const failedBrokers = "brokers that crash"

var loseFault = &Fault{
	Name: faultLose, Trouble: troubleFailure, Needs: needsWrite, Moment: "a leader crashed before its followers had a batch", Tried: failedBrokers, Script: playRule,
	AtRequest: &AtRequest{
		Moment: "a leader crashed before its followers had a batch of " + theProcess,
		Cells: func(l *Load) ([]Trial, []Untried) {
			if !l.canLose() {
				return nil, nil
			}
			return l.hitProduces(hit{after, faultLose, loseAction, firstAttempt}), nil
		},
	},
	Cells: func(l *Load) ([]Trial, []Untried) {
		if !l.canLose() {
			return nil, nil
		}
		return l.trials(target{"produce", l.produces().conditions, 1}, after, faultLose, loseAction), nil
	},
	Cause: func(e *evidence) *cause {
		if !e.isLoss() || e.failedBefore() {
			return nil
		}
		return &cause{text: e.missing() + ", because the leader had acknowledged the output before a follower had it", advice: "use acks=all"}
	},
}

var crashFault = &Fault{
	Name: faultCrash, Trouble: troubleFailure, Needs: needsWrite, Moment: "a broker crashed {}", Tried: failedBrokers, Script: playRule,
	AtRequest: &AtRequest{
		Moment: "a broker crashed {} of " + theProcess,
		Cells: func(l *Load) ([]Trial, []Untried) {
			if l.Brokers <= 1 {
				return nil, nil
			}
			return l.hitProduces(hit{after, faultCrash, crashAction, firstAttempt}), nil
		},
	},
	Cells: func(l *Load) ([]Trial, []Untried) { return l.atCluster(faultCrash), nil },
}

var moveFault = &Fault{
	Name: faultMove, Trouble: troubleFailure, Needs: needsWrite, Moment: "a leader or coordinator moved {}", Tried: "leaders that move", Script: playRule,
	Cells: func(l *Load) ([]Trial, []Untried) { return l.atCluster(faultMove), nil },
}

// atCluster returns the cells of a fault that needs several brokers.
func (l *Load) atCluster(name string) (all []Trial) {
	for _, f := range l.clusterFaults() {
		for _, t := range append([]target{l.produces()}, l.commits()...) {
			// A share group has no coordinator for its acknowledgements, and their rules name no partitions.
			if f.name == name && (t.api != "share_acknowledge" || name != faultMove) {
				all = append(all, l.trials(t, after, name, stage.Action(f.produce))...)
			}
		}
	}
	return all
}

func playRule(p *player) {
	p.begin()
	p.awaitRule(func(*stage.Snapshot) bool { return false })
	p.finish()
}

// awaitRule feeds two thirds of the input, and waits until the rule of the cell has fired, or does not seem to, or until enough reports true.
// For a later request than the first it feeds everything.
func (p *player) awaitRule(enough func(*stage.Snapshot) bool) *stage.Snapshot {
	if !p.trial.isFirst() {
		p.feedWaves(3)
		return &stage.Snapshot{}
	}
	if !p.trial.atLaunch {
		p.feedPrelude()
		p.arm()
		p.stage.Input.Feed(p.base.Load.Prelude + 1)
	}
	p.feedWaves(2)
	return p.await(func(v *stage.Snapshot) bool {
		return p.reached() && v.InFlight == 0 || p.has(pace.PastTrap, v) || enough(v)
	})
}
