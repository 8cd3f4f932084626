package baseline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// profiles returns the requests that get faults, one for each operation, and the labels of those beyond the limit. It sets Profile.Kinds.
func (a *Application) profiles(b *Baseline, operations []operation) (all []trial.RequestProfile, leftOut []string) {
	names := map[string]string{} // the name of each route in the names of cells, such as POST-orders
	for _, o := range operations {
		r := a.Requests[o.hit]
		isFurther := o.number > 1
		furtherSoFar := len(all) - len(names) // the first operation of a route does not count for the limit
		if isFurther && furtherSoFar == b.Profile.MaxOperations {
			leftOut = append(leftOut, r.String())
			b.Profile.Kinds = append(b.Profile.Kinds, b.kindOfOperation(o, nil))
			continue
		}
		request := b.ProfileOfRequest(o.hit)
		hasSameName := func(other trial.RequestProfile) bool { return other.Route == request.Route }
		if isFurther {
			request.Route = trial.OperationName(names[r.Route], o.number)
		} else if slices.ContainsFunc(all, hasSameName) {
			request.Route += "-" + strconv.Itoa(r.Line)
		}
		names[r.Route] = cmp.Or(names[r.Route], request.Route)
		request.Peers, request.IsBranch = o.requests, o.isBranch
		request.Kind = len(b.Profile.Kinds)
		all = append(all, request)
		b.Profile.Kinds = append(b.Profile.Kinds, b.kindOfOperation(o, &request))
	}
	b.labelByExamples()
	a.findNewReaders(b, all, operations)
	return all, leftOut
}

// findNewReaders marks where a consumer gets the cells that it needs only once. It sets ProcessProfile.IsNew at the first operation for which
// a process reads a given set of topics. It sets RequestProfile.Openers at the first operation that gives the process any record.
func (a *Application) findNewReaders(b *Baseline, all []trial.RequestProfile, operations []operation) {
	read, isOpened := map[string]bool{}, map[int]bool{}
	for i := range all {
		request := &all[i]
		opener := b.ProfileOfRequest(operations[i].opener)
		request.Openers = map[int]*trial.RequestProfile{}
		for n, s := range request.Processes {
			topics := fmt.Sprint(s.Instance, s.Inputs)
			request.Processes[n].IsNew = !read[topics]
			read[topics] = true
			if len(s.Inputs) > 0 && !isOpened[s.Instance] {
				request.Openers[s.Instance] = &opener
				isOpened[s.Instance] = true
			}
		}
	}
}

var notInName = text.Regexp(`[^A-Za-z0-9_]+`)

// maxRouteName is the length of a route in the name of a cell.
const maxRouteName = 60

// ProfileOfRequest returns what each process does for the request i without faults.
func (b *Baseline) ProfileOfRequest(i int) trial.RequestProfile {
	a := b.App
	r := a.Requests[i]
	route := strings.Trim(notInName().ReplaceAllString(r.Route, "-"), "-")
	acts := recording.ActsOf(a.Usual, i)
	request := trial.RequestProfile{
		Index: i, Label: r.String(), Route: route[:min(len(route), maxRouteName)], HasKey: r.HasKey, LikeKey: r.LikeKey,
		Processes: processProfilesOf(b.Spec, a.Usual, acts),
	}
	// Take a consumer's commits from a whole run, because a commit on a timer comes after the request is done.
	for n, overall := range processProfilesOf(b.Spec, b.First, b.First.Acts) {
		if process := &request.Processes[n]; len(process.Inputs) > 0 {
			process.Commits, process.Acknowledges = overall.Commits, overall.Acknowledges
			process.Group = membershipOf(b.First.Trace.Current(process.Instance))
		}
	}
	for n, c := range b.Profile.Calls {
		if c.Dependency != spec.RegistryVariable {
			var runs [][]dependency.Point
			for _, r := range a.plainRuns {
				runs = append(runs, trial.PointsIn(b.Spec, c.Idle, r.Requests.Exchanges[i].Calls[n]))
			}
			c.Points = dependency.MergeRuns(runs...)
			c.Streams = dependency.StreamPoints(a.Usual.Requests.Exchanges[i].Calls[n])
			request.Calls = append(request.Calls, c)
		}
	}
	request.Roles = a.RolesAt(i)
	request.First = request.FirstWrite(acts, a.Usual.Name, func(int) bool { return true })
	for n, s := range request.Processes {
		request.Processes[n].FirstWork = a.firstWork(&request, acts, s.Instance)
	}
	return request
}

// processProfilesOf returns the profile of each process in some acts of a run.
func processProfilesOf(s *spec.Spec, r *recording.Recording, acts []trace.Act) (all []trial.ProcessProfile) {
	for i, name := range s.InstanceNames() {
		process, produces := trial.ProcessProfile{Name: name, Instance: trace.InstanceOf(i)}, map[string]int{}
		for _, a := range acts {
			if a.Instance == process.Instance {
				addAct(&process, &a, r, produces)
			}
		}
		all = append(all, process)
	}
	return all
}

// addAct adds the topics and the commit of an act to the profile of its process. produces counts the process's Produce requests by topic.
func addAct(s *trial.ProcessProfile, a *trace.Act, r *recording.Recording, produces map[string]int) {
	for p := range a.Ranges {
		s.Inputs = text.AppendNew(s.Inputs, naming.PlainName(p.Topic, r.Name))
	}
	slices.Sort(s.Inputs)
	if topic := naming.PlainName(a.Topic, r.Name); a.Kind == trace.Written && slices.Contains(r.Survey.Written, topic) {
		produces[topic]++
		s.Outputs = text.AppendNew(s.Outputs, topic)
		s.Produces = max(s.Produces, produces[topic])
	}
	if a.Kind != trace.Committed {
		return
	}
	switch {
	case a.Acknowledges:
		s.Acknowledges++
	case a.Txn == trace.Inside:
		s.TxnCommits++
	case a.Txn == trace.Commits, a.Txn == trace.Aborts:
		s.TxnEnds++
	default:
		s.Commits++
	}
}

// profileOf collects, from a run without faults, the facts that decide which cells a program gets.
func profileOf(s *spec.Spec, program spec.ProgramKind, r *recording.Recording) trial.Profile {
	hasJSON, isEncoded := s.HasJSON()
	profile := trial.Profile{
		Workload: r.Survey.Workload, TxnCommits: r.Trace.Requests[kmsg.TxnOffsetCommit].Arrived, Acknowledges: r.Trace.Requests[kmsg.ShareAcknowledge].Arrived,
		Inputs: s.Input.Topics, Outputs: r.Survey.Written, Calls: slices.Clone(r.Survey.Calls), Records: s.Input.Len(),
		Instances: s.Instances, FixedAddress: s.Listen != "", Disturbs: s.Disturb != "", Retries: s.Retry,
		HasJSONInput: hasJSON && !isEncoded, HasEncodedJSON: hasJSON && isEncoded,
		Responses: slices.Sorted(maps.Keys(s.ResponseOf)), CallPatterns: s.Calls, Producers: producersOf(r), TopicWrites: topicWrites(r), BusiestPartitions: busiestPartitions(r),
	}
	profile.Idempotent = lists.Filter(profile.Outputs, func(topic string) bool { return r.Trace.Topics[naming.InRun(topic, r.Name)].HasIDs })
	for _, life := range r.Trace.Lives {
		if life.Instance > trace.SecondInstance {
			continue // only the first process reads the input
		}
		profile.Group = max(profile.Group, membershipOf(&life))
		for p := range life.Positions {
			if slices.Contains(profile.Inputs, naming.PlainName(p.Topic, r.Name)) {
				profile.Partitions = max(profile.Partitions, int(p.Partition)+1)
			}
		}
	}
	if profile.Partitions > 1 {
		profile.Shares = trial.SharesOf(s.Input, r.Fed)
	}
	if program.KeepsRunning() {
		profile.Produces = 0
		for _, topic := range profile.Outputs {
			profile.Produces = max(profile.Produces, r.Trace.Topics[naming.InRun(topic, r.Name)].Produces)
		}
	}
	switch names := s.InstanceNames(); {
	case len(names) > 1:
		profile.Processes = processProfilesOf(s, r, r.Acts)
	case names[0] != "": // a single process that --process has named
		profile.Processes = []trial.ProcessProfile{{
			Name: names[0], Instance: trace.ReaderInstance, Inputs: profile.Inputs, Outputs: profile.Outputs,
			Produces: profile.Produces, Commits: profile.Commits, TxnCommits: profile.TxnCommits, TxnEnds: profile.TxnEnds, Acknowledges: profile.Acknowledges,
		}}
	}
	return profile
}

func membershipOf(life *trace.Life) trial.Membership {
	switch {
	case slices.ContainsFunc(life.Members, func(m trace.Member) bool { return m.Static }):
		return trial.StaticGroup
	case len(life.Members) > 0:
		return trial.DynamicGroup
	}
	return trial.NoGroup
}

func producersOf(r *recording.Recording) (all []ended.Producer) {
	for _, name := range slices.Sorted(maps.Keys(r.Trace.Topics)) {
		if topic := r.Trace.Topics[name]; topic.Produces > 0 {
			all = append(all, ended.Producer{Library: verdict.LibraryOf(topic.Software, topic.Client), IsIdempotent: topic.HasIDs})
		}
	}
	return all
}

// topicWrites returns how a program writes to each topic, without the name of the run in the names of topics.
func topicWrites(r *recording.Recording) map[string]count.Writes {
	all := map[string]count.Writes{}
	for name, topic := range r.Trace.Topics {
		all[naming.PlainName(name, r.Name)] = topic.Writes
	}
	return all
}

// busiestPartitions returns Profile.BusiestPartitions. Of equal partitions it takes the lowest, so that each sweep has the same.
func busiestPartitions(r *recording.Recording) map[string]int32 {
	all := map[string]int32{}
	for name, topic := range r.Trace.Topics {
		if len(topic.Starts) < 2 {
			continue
		}
		records := func(partition int32) int64 {
			return r.Trace.Written[trace.Partition{Topic: name, Partition: partition}] - topic.Starts[partition]
		}
		partitions := slices.Sorted(maps.Keys(topic.Starts))
		all[naming.PlainName(name, r.Name)] = slices.MaxFunc(partitions, func(a, b int32) int { return cmp.Compare(records(a), records(b)) })
	}
	return all
}
