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

// profiles returns the requests that get faults, one for each operation, and the labels of those beyond the limit. It sets Profile.Kinds.
func (a *Application) profiles(b *Baseline, operations []operation) (all []cell.RequestProfile, leftOut []string) {
	names := map[string]string{} // by route
	for _, o := range operations {
		r := a.Requests[o.hit]
		if o.number > 1 && len(all) == len(names)+b.Profile.MaxOperations {
			leftOut, b.Profile.Kinds = append(leftOut, r.String()), append(b.Profile.Kinds, b.kindOfOperation(o, nil))
			continue
		}
		request := a.profileOf(b, o.hit)
		if o.number > 1 {
			request.Route = cell.OperationName(names[r.Route], o.number)
		} else if slices.ContainsFunc(all, func(other cell.RequestProfile) bool { return other.Route == request.Route }) {
			request.Route += "-" + strconv.Itoa(r.Line)
		}
		names[r.Route] = cmp.Or(names[r.Route], request.Route)
		request.Peers, request.Kind, request.IsBranch = o.requests, len(b.Profile.Kinds), o.isBranch
		all, b.Profile.Kinds = append(all, request), append(b.Profile.Kinds, b.kindOfOperation(o, &request))
	}
	a.findNewReaders(b, all, operations)
	return all, leftOut
}

// findNewReaders sets ProcessProfile.IsNew and RequestProfile.Openers.
func (a *Application) findNewReaders(b *Baseline, all []cell.RequestProfile, operations []operation) {
	read, isOpened := map[string]bool{}, map[int]bool{}
	for i := range all {
		request := &all[i]
		opener := a.profileOf(b, operations[i].opener)
		request.Openers = map[int]*cell.RequestProfile{}
		for n, s := range request.Processes {
			topics := fmt.Sprint(s.Instance, s.Inputs)
			request.Processes[n].IsNew, read[topics] = !read[topics], true
			if len(s.Inputs) > 0 && !isOpened[s.Instance] {
				isOpened[s.Instance], request.Openers[s.Instance] = true, &opener
			}
		}
	}
}

var notInName = text.Regexp(`[^A-Za-z0-9_]+`)

// maxRouteName is the length of a route in the name of a cell.
const maxRouteName = 60

func (a *Application) profileOf(b *Baseline, i int) cell.RequestProfile {
	r := a.Requests[i]
	route := strings.Trim(notInName().ReplaceAllString(r.Route, "-"), "-")
	request := cell.RequestProfile{Index: i, Label: r.String(), Route: route[:min(len(route), maxRouteName)], HasKey: r.HasKey, Processes: processProfilesOf(b.Spec, a.Usual, recording.ActsOf(a.Usual, i))}
	request.LikeKey = r.LikeKey
	for n, overall := range processProfilesOf(b.Spec, b.First, b.First.Acts) { // a commit on a timer comes after the request is done
		if process := &request.Processes[n]; len(process.Inputs) > 0 {
			process.Commits, process.Acknowledges = overall.Commits, overall.Acknowledges
			process.Group = membershipOf(b.First.Trace.Current(process.Instance))
		}
	}
	for n, c := range b.Profile.Calls {
		if c.Dependency != stage.RegistryVariable {
			c.Points = cell.PointsIn(b.Spec, c.Idle, a.Usual.Requests.Exchanges[i].Calls[n])
			c.Streams = dependency.StreamPoints(a.Usual.Requests.Exchanges[i].Calls[n])
			request.Calls = append(request.Calls, c)
		}
	}
	acts := recording.ActsOf(a.Usual, i)
	for n, act := range acts {
		if act.Kind == trace.Called && IsByConsumer(acts, n) {
			request.Consuming = text.AppendNew(request.Consuming, act.Text)
		}
	}
	request.First = request.FirstWrite(acts, a.Usual.Name, func(int) bool { return true })
	for n, s := range request.Processes {
		isWork := func(i int) bool { return acts[i].Instance == s.Instance && IsByConsumer(acts, i) }
		request.Processes[n].FirstWork = cmp.Or(
			request.FirstWrite(acts, a.Usual.Name, func(i int) bool { return isWork(i) && !a.mayBeRelays(acts[i]) }),
			request.FirstWrite(acts, a.Usual.Name, isWork),
		)
	}
	return request
}

// mayBeRelays reports whether an act names a table that is polled. A relay may share its process with a consumer.
func (a *Application) mayBeRelays(act trace.Act) bool {
	return slices.ContainsFunc(a.Polled, func(table string) bool { return act.Access().Uses(phrase.UserName(table)) })
}

// processProfilesOf returns the profile of each process in some acts of a run.
func processProfilesOf(s *spec.Spec, r *recording.Recording, acts []trace.Act) (all []cell.ProcessProfile) {
	for i, name := range s.InstanceNames() {
		process, produces := cell.ProcessProfile{Name: name, Instance: stage.NumberOf(i)}, map[string]int{}
		for _, a := range acts {
			if a.Instance == process.Instance {
				addAct(&process, &a, r, produces)
			}
		}
		all = append(all, process)
	}
	return all
}

func addAct(s *cell.ProcessProfile, a *trace.Act, r *recording.Recording, produces map[string]int) {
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

func profileOf(s *spec.Spec, program spec.ProgramKind, r *recording.Recording) cell.Profile {
	profile := cell.Profile{
		Workload: r.Survey.Workload, TxnCommits: r.Trace.Requests[kmsg.TxnOffsetCommit].Arrived, Acknowledges: r.Trace.Requests[kmsg.ShareAcknowledge].Arrived,
		Inputs: s.Input.Topics, Outputs: r.Survey.Written, Calls: slices.Clone(r.Survey.Calls), Records: s.Input.Len(),
		Instances: s.Instances, FixedAddress: s.Listen != "", Disturbs: s.Disturb != "", Retries: s.Retry,
		Responses: slices.Sorted(maps.Keys(s.ResponseOf)), CallPatterns: s.Calls, SentTogether: sentTogether(r),
	}
	for _, life := range r.Trace.Lives {
		if life.Instance > stage.SecondNumber {
			continue
		}
		profile.Group = max(profile.Group, membershipOf(&life))
		for p := range life.Positions {
			if slices.Contains(profile.Inputs, stage.PlainName(p.Topic, r.Name)) {
				profile.Partitions = max(profile.Partitions, int(p.Partition)+1)
			}
		}
	}
	if program.KeepsRunning() {
		profile.Produces = 0
		for _, topic := range profile.Outputs {
			profile.Produces = max(profile.Produces, r.Trace.Topics[stage.InRun(topic, r.Name)].Produces)
		}
	}
	switch names := s.InstanceNames(); {
	case len(names) > 1:
		profile.Processes = processProfilesOf(s, r, r.Acts)
	case names[0] != "":
		profile.Processes = []cell.ProcessProfile{{
			Name: names[0], Instance: stage.ReaderNumber, Inputs: profile.Inputs, Outputs: profile.Outputs,
			Produces: profile.Produces, Commits: profile.Commits, TxnCommits: profile.TxnCommits, TxnEnds: profile.TxnEnds, Acknowledges: profile.Acknowledges,
		}}
	}
	return profile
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

// sentTogether returns Profile.SentTogether. It takes the highest partition, because a program may look only at the first result.
func sentTogether(r *recording.Recording) map[string]int32 {
	all := map[string]int32{}
	for name, topic := range r.Trace.Topics {
		if len(topic.Together) > 0 {
			all[stage.PlainName(name, r.Name)] = slices.Max(topic.Together)
		}
	}
	return all
}
