package baseline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// loads returns the requests that get faults, one for each operation, and the labels of those beyond the limit. It sets Load.Kinds.
func (a *Application) loads(b *Baseline, operations []operation) (all []cell.RequestLoad, leftOut []string) {
	names := map[string]string{} // by route
	for _, o := range operations {
		r := a.Requests[o.hit]
		if o.number > 1 && len(all) == len(names)+b.Load.MaxOperations {
			leftOut, b.Load.Kinds = append(leftOut, r.String()), append(b.Load.Kinds, b.kindOfOperation(o, nil))
			continue
		}
		l := a.loadOf(b, o.hit)
		if o.number > 1 {
			l.Route = cell.OperationName(names[r.Route], o.number)
		} else if slices.ContainsFunc(all, func(other cell.RequestLoad) bool { return other.Route == l.Route }) {
			l.Route += "-" + strconv.Itoa(r.Line)
		}
		names[r.Route] = cmp.Or(names[r.Route], l.Route)
		l.Peers, l.Kind, l.IsBranch = o.requests, len(b.Load.Kinds), o.isBranch
		all, b.Load.Kinds = append(all, l), append(b.Load.Kinds, b.kindOfOperation(o, &l))
	}
	a.findNewReaders(b, all, operations)
	return all, leftOut
}

// findNewReaders sets Share.IsNew and RequestLoad.Openers.
func (a *Application) findNewReaders(b *Baseline, all []cell.RequestLoad, operations []operation) {
	read, isOpened := map[string]bool{}, map[int]bool{}
	for i := range all {
		l := &all[i]
		opener := a.loadOf(b, operations[i].opener)
		l.Openers = map[int]*cell.RequestLoad{}
		for n, s := range l.Shares {
			topics := fmt.Sprint(s.Instance, s.Inputs)
			l.Shares[n].IsNew, read[topics] = !read[topics], true
			if len(s.Inputs) > 0 && !isOpened[s.Instance] {
				isOpened[s.Instance], l.Openers[s.Instance] = true, &opener
			}
		}
	}
}

var notInName = text.Regexp(`[^A-Za-z0-9_]+`)

// maxRouteName is the length of a route in the name of a cell.
const maxRouteName = 60

func (a *Application) loadOf(b *Baseline, i int) cell.RequestLoad {
	r := a.Requests[i]
	route := strings.Trim(notInName().ReplaceAllString(r.Route, "-"), "-")
	l := cell.RequestLoad{Index: i, Label: r.String(), Route: route[:min(len(route), maxRouteName)], HasKey: r.HasKey, Shares: sharesOf(b.Spec, a.Usual, recording.ActsOf(a.Usual, i))}
	l.LikeKey = r.LikeKey
	for n, overall := range sharesOf(b.Spec, b.First, b.First.Acts) { // a commit on a timer comes after the request is done
		if share := &l.Shares[n]; len(share.Inputs) > 0 {
			share.Commits, share.Acknowledges = overall.Commits, overall.Acknowledges
			share.Group = membershipOf(b.First.Trace.Current(share.Instance))
		}
	}
	for n, c := range b.Load.Calls {
		if c.Dependency != stage.RegistryVariable {
			c.Points = cell.PointsIn(b.Spec, c.Idle, a.Usual.Requests.Exchanges[i].Calls[n])
			c.Streams = dependency.StreamPoints(a.Usual.Requests.Exchanges[i].Calls[n])
			l.Calls = append(l.Calls, c)
		}
	}
	acts := recording.ActsOf(a.Usual, i)
	for n, act := range acts {
		if act.Kind == trace.Called && IsByConsumer(acts, n) {
			l.Consuming = text.AppendNew(l.Consuming, act.Text)
		}
	}
	l.First = l.FirstWrite(acts, a.Usual.Name, func(int) bool { return true })
	for n, s := range l.Shares {
		isWork := func(i int) bool { return acts[i].Instance == s.Instance && IsByConsumer(acts, i) }
		l.Shares[n].FirstWork = cmp.Or(
			l.FirstWrite(acts, a.Usual.Name, func(i int) bool { return isWork(i) && !a.mayBeRelays(acts[i]) }),
			l.FirstWrite(acts, a.Usual.Name, isWork),
		)
	}
	return l
}

// mayBeRelays reports whether an act names a table that is polled. A relay may share its process with a consumer.
func (a *Application) mayBeRelays(act trace.Act) bool {
	return slices.ContainsFunc(a.Polled, func(table string) bool { return recording.NamesTable(act.WholeText(), phrase.UserName(table)) })
}

// sharesOf returns the share of each process in some acts of a run.
func sharesOf(s *spec.Spec, r *recording.Recording, acts []trace.Act) (all []cell.Share) {
	for i, name := range s.InstanceNames() {
		share, produces := cell.Share{Process: name, Instance: stage.NumberOf(i)}, map[string]int{}
		for _, a := range acts {
			if a.Instance == share.Instance {
				addAct(&share, &a, r, produces)
			}
		}
		all = append(all, share)
	}
	return all
}

func addAct(s *cell.Share, a *trace.Act, r *recording.Recording, produces map[string]int) {
	for p := range a.Ranges {
		s.Inputs = text.AppendNew(s.Inputs, stage.PlainName(p.Topic, r.Name))
	}
	slices.Sort(s.Inputs)
	if topic := stage.PlainName(a.Topic, r.Name); a.Kind == trace.Written && slices.Contains(r.Survey.Written, topic) {
		produces[topic]++
		s.Outputs, s.Produces = text.AppendNew(s.Outputs, topic), max(s.Produces, produces[topic])
	}
	switch api, _, _ := strings.Cut(a.Text, " "); {
	case a.Kind != trace.Committed:
	case api == kmsg.OffsetCommit.Name():
		s.Commits++
	case api == kmsg.TxnOffsetCommit.Name():
		s.TxnCommits++
	case api == kmsg.EndTxn.Name():
		s.TxnEnds++
	default:
		s.Acknowledges++
	}
}

// IsByConsumer reports whether the process of one act of a request has fetched a record before. What the process of the first write does before
// the response is the work of its handler, also if it has a consumer, too.
func IsByConsumer(acts []trace.Act, i int) bool {
	own, first := acts[i].Instance, slices.IndexFunc(acts, func(a trace.Act) bool { return a.Writes })
	hasFetched := slices.ContainsFunc(acts[:i], func(a trace.Act) bool { return a.Kind == trace.Fetched && a.Instance == own })
	hasResponded := slices.ContainsFunc(acts, func(a trace.Act) bool { return a.Kind == trace.Responded && a.Seconds < acts[i].Seconds })
	return hasFetched && (hasResponded || first < 0 || acts[first].Instance != own)
}

func loadOf(s *spec.Spec, service bool, r *recording.Recording) cell.Load {
	l := cell.Load{
		Workload: r.Survey.Workload, TxnCommits: r.Trace.Requests[kmsg.TxnOffsetCommit].Arrived, Acknowledges: r.Trace.Requests[kmsg.ShareAcknowledge].Arrived,
		Inputs: s.Input.Topics, Outputs: r.Survey.Written, Calls: slices.Clone(r.Survey.Calls), Records: s.Input.Len(),
		Instances: s.Instances, FixedAddress: s.Listen != "", Disturbs: s.Disturb != "", Retries: s.Retry,
		Responses: slices.Sorted(maps.Keys(s.ResponseOf)), CallPatterns: s.Calls,
	}
	for _, life := range r.Trace.Lives {
		if life.Instance > stage.TwinNumber {
			continue
		}
		l.Group = max(l.Group, membershipOf(&life))
		for p := range life.Positions {
			if slices.Contains(l.Inputs, stage.PlainName(p.Topic, r.Name)) {
				l.Partitions = max(l.Partitions, int(p.Partition)+1)
			}
		}
	}
	if service {
		l.Produces = 0
		for _, topic := range l.Outputs {
			l.Produces = max(l.Produces, r.Trace.Topics[stage.InRun(topic, r.Name)].Produces)
		}
	}
	switch names := s.InstanceNames(); {
	case len(names) > 1:
		l.Shares = sharesOf(s, r, r.Acts)
	case names[0] != "":
		l.Shares = []cell.Share{{
			Process: names[0], Instance: stage.ReaderNumber, Inputs: l.Inputs, Outputs: l.Outputs,
			Produces: l.Produces, Commits: l.Commits, TxnCommits: l.TxnCommits, TxnEnds: l.TxnEnds, Acknowledges: l.Acknowledges,
		}}
	}
	return l
}

func membershipOf(life *trace.Life) cell.Membership {
	switch {
	case slices.ContainsFunc(life.Members, func(m trace.Member) bool { return m.Static }):
		return cell.StaticGroup
	case len(life.Members) > 0:
		return cell.DynamicGroup
	}
	return cell.NoGroup
}
