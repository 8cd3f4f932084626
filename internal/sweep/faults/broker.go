package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// The faults of this file are fault rules at the broker, which programs that end meet, too.

const failedWrites = "writes that fail or lose their response"

var fatalFault = &Fault{
	Name: cell.Fatal, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Verb: "met", Moment: "a fatal error {}", Tried: failedWrites, Applies: produces, Script: playAbortingRule,
	AtRequest: &AtRequest{Moment: "a Produce of " + trial.TheProcess + " got a fatal error", Cells: trial.AtProduce(trial.NewHit(cell.Before, cell.Fatal, trial.Action(ended.FatalError.Produce), trial.FirstAttempt))},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		action := trial.Action(ended.FatalError.Produce)
		return append(profile.Trials(profile.ProduceTarget(), cell.Before, cell.Fatal, action), profile.InEachTopic(cell.Fatal, action)...), nil
	},
}

var disconnectFault = &Fault{
	Name: cell.Disconnect, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Verb: "met", Moment: "a disconnect {}", Tried: failedWrites, Applies: produces, Script: playRule,
	AtRequest: &AtRequest{Moment: trial.TheProcess + " lost the response to a Produce", Cells: trial.AtProduce(trial.NewHit(cell.After, cell.Disconnect, "disconnect", trial.FirstAttempt))},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		at := func(t trial.Target, phase string) []trial.Trial {
			return profile.Trials(t, phase, cell.Disconnect, "disconnect")
		}
		return slices.Concat(at(profile.AcknowledgeTarget(), cell.Before), at(profile.AcknowledgeTarget(), cell.After), at(profile.ProduceTarget(), cell.After)), nil
	},
}

// metadataFault needs a later batch, which shows what the client has forgotten. The waves of the input cause one.
var metadataFault = &Fault{
	Name: cell.Metadata, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "a Metadata response lacked a topic", Tried: "a topic that Metadata briefly lacks",
	Applies: never, Script: playRule, Slow: true, Lenient: always, Wrong: damage,
	// Some clients fail a send at once then, and others give up while their batches are rejected.
	Parts: func(c cell.Cell) []cell.Cell {
		return []cell.Cell{c.WithFault(c.API, cell.Before, cell.Fatal), c.WithFault(c.API, cell.Before, cell.Outage)}
	},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		first := profile.ProduceTarget()
		first.Requests = min(1, first.Requests)
		return profile.Trials(first, cell.After, cell.Metadata, ended.HideAction), nil
	},
}

var outageFault = &Fault{
	Name: cell.Outage, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "the partitions had no leader for 3 s", Tried: failedWrites, Script: playRule, Slow: true,
	Applies:   produces,
	AtRequest: &AtRequest{Moment: trial.TheProcess + " found no leader for 3 s", Cells: trial.AtProduce(trial.NewHit(cell.Before, cell.Outage, ended.OutageAction, ended.OutageLength))},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		return profile.Trials(trial.NewTarget("produce", trial.TopicCondition(profile.Outputs)+ended.OutageLength, min(1, profile.Produces)), cell.Before, cell.Outage, ended.OutageAction), nil
	},
}

const (
	FailedBrokers = "brokers that crash"
	lostBatch     = "a batch that is lost with its leader"
)

var loseFault = &Fault{
	Name: cell.Lose, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "a leader crashed before its followers had a batch", Tried: lostBatch, Script: playRule,
	Applies: produces,
	AtRequest: &AtRequest{
		Moment: "a leader crashed before its followers had a batch of " + trial.TheProcess,
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			if !canLose(profile) {
				return nil, whyOneBroker(profile, lostBatch, true)
			}
			all := profile.HitProduces(trial.NewHit(cell.After, cell.Lose, ended.LoseAction, trial.FirstAttempt))
			weak := profile.HitProduces(trial.NewHit(cell.After, cell.Lose, ended.LoseAction, trial.FirstAttempt+ended.LoseCondition(true)))
			var chosen []trial.Trial
			for i, t := range all {
				if hitsAcks1(profile, t) {
					chosen = append(chosen, weak[i])
				} else if profile.Brokers > 1 {
					chosen = append(chosen, t)
				}
			}
			return chosen, nil
		},
	},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if !canLose(profile) {
			return nil, whyOneBroker(profile, lostBatch, true)
		}
		topics := profile.OutputsWithAcks1()
		conditions := trial.FirstAttempt + ended.LoseCondition(len(topics) > 0)
		if len(topics) == 0 {
			topics = profile.Outputs
		}
		return profile.Trials(trial.NewTarget("produce", trial.TopicCondition(topics)+conditions, 1), cell.After, cell.Lose, ended.LoseAction), nil
	},
	Cause: func(e *cause.Evidence) *cause.Cause {
		if !e.IsLoss() || e.FailedBefore() {
			return nil
		}
		return &cause.Cause{Text: e.Missing() + ", because the leader had acknowledged the output before a follower had it", Mistake: cause.WeakAcks, Advice: "use acks=all" + judge.OrAllowLose}
	},
}

func canLose(profile *trial.Profile) bool {
	return ended.CanLose(profile.Workload, len(profile.OutputsWithAcks1()) > 0)
}

// hitsAcks1 reports whether the cell of an application is at a Produce with acks=1.
func hitsAcks1(profile *trial.Profile, t trial.Trial) bool {
	return slices.ContainsFunc(profile.OutputsWithAcks1(), func(topic string) bool { return t.Point.Requests == trial.ProducesTo(topic)+trial.FirstAttempt })
}

var crashFault = &Fault{
	Name: cell.Crash, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "a broker crashed {}", Tried: FailedBrokers, Applies: writesToBroker, Script: playRule,
	AtRequest: &AtRequest{
		Moment: "a broker crashed {} of " + trial.TheProcess,
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			if profile.Brokers <= 1 {
				return nil, whyOneBroker(profile, FailedBrokers, false)
			}
			return profile.HitProduces(trial.NewHit(cell.After, cell.Crash, ended.CrashAction, trial.FirstAttempt)), nil
		},
	},
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		targets := append([]trial.Target{profile.ProduceTarget()}, profile.CommitTargets()...)
		return atCluster(profile, cell.Crash, targets...), whyOneBroker(profile, FailedBrokers, false)
	},
}

// atCluster returns the cells of a fault that needs several brokers.
// It returns none if the cluster does not allow the fault. A crash or a move has the same action at a coordinator as at a Produce.
func atCluster(profile *trial.Profile, name string, targets ...trial.Target) (all []trial.Trial) {
	for _, f := range ended.ClusterFaults(profile.Workload, ended.Lengths{}) {
		if f.Name != name {
			continue
		}
		for _, t := range targets {
			all = append(all, profile.Trials(t, cell.After, name, trial.Action(f.Produce))...)
		}
	}
	return all
}

// playRule plays a cell whose whole fault is a fault rule at the broker.
func playRule(p *play.Player) {
	p.Begin()
	awaitRule(p, func(*stage.Snapshot) bool { return false })
	p.Finish()
}

// playAbortingRule is playRule for a rule that makes a transactional program abort. If the program does not seek back then,
// only its next commit loses the records. The rest of the input may end in a second abort, so one record is kept back for that commit.
func playAbortingRule(p *play.Player) {
	p.KeepsLastRecord = p.Base.Profile.TxnCommits > 0
	playRule(p)
}

// awaitRule feeds input so that the cell's fault rule can fire. A usual cell then waits until the rule has fired, or no longer seems to,
// or until enough reports true. The other cells return an empty snapshot.
func awaitRule(p *play.Player, enough func(*stage.Snapshot) bool) *stage.Snapshot {
	if !p.Trial.IsFirst() { // a later request, such as the last, needs all three thirds of the input
		p.FeedWaves(3)
		return &stage.Snapshot{}
	}
	if p.Trial.Kind != "" { // the cell is aimed at one record
		p.Spring()
		p.Await(func(v *stage.Snapshot) bool { return v.InFlight == 0 })
		return &stage.Snapshot{}
	}
	if !p.Trial.AtLaunch { // arm the rule just before the first record with an effect
		p.FeedLeading()
		p.Arm()
		p.Stage.Input.Feed(p.Base.Profile.Leading + 1)
	}
	p.FeedWaves(2) // the last third comes after the fault, to show that the program goes on
	return p.Await(func(v *stage.Snapshot) bool {
		hasFired := p.Reached() && v.InFlight == 0
		return hasFired || p.Has(pace.PastTrap, v) || enough(v)
	})
}
