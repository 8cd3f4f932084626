package kafka

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"
)

// ignoredFields are the fields that differ between any two brokers. format returns a text
// to compare instead, or "" to skip the field.
var ignoredFields = map[string]struct {
	format func(s *scriptState, v reflect.Value) string
	reason string
}{
	"ThrottleMillis":         {omit, "depends on the load"},
	"ClusterID":              {hideText, "random for each cluster"},
	"Host":                   {hideText, "where the broker runs"},
	"Port":                   {hidePort, "where the broker runs"},
	"FinalizedFeaturesEpoch": {omit, "counts changes of the features"},
	"TopicID":                {(*scriptState).showID, "random for each topic"},
	"ProducerID":             {(*scriptState).showProducer, "assigned in order"},
	"SessionID":              {hideNumber, "random for each session"},
	"Timestamp":              {(*scriptState).showTime, "the time of day"},
	"LastTimestamp":          {(*scriptState).showTime, "the time of day"},
	"LogAppendTime":          {(*scriptState).showTime, "the time of day"},
	"FirstTimestamp":         {(*scriptState).showTime, "the time of day"},
	"MaxTimestamp":           {(*scriptState).showTime, "the time of day"},
	"Dir":                    {hideText, "where the broker stores its data"},
	"TotalBytes":             {hideNumber, "how large the disk is"},
	"UsableBytes":            {hideNumber, "how full the disk is"},
	"MemberID":               {(*scriptState).showMember, "random for each member"},
	"LeaderID":               {(*scriptState).showLeader, "random for each member; the number of a node is compared"},
	"ClientHost":             {hideText, "where the client runs"},
	"ProtocolMetadata":       {(*scriptState).showText, "contains names of topics"},
	"MemberAssignment":       {(*scriptState).showText, "contains names of topics"},
	"CoordinatorEpoch":       {hideEpoch, "counts moves of the coordinator"},
	"Partitions":             {sortNumbers, "in any order"},
	"SubscribedTopics":       {sortNames, "in any order"},
	"StartTimestamp":         {(*scriptState).showTime, "the time of day"},
}

func omit(*scriptState, reflect.Value) string { return "" }

func hideText(_ *scriptState, v reflect.Value) string {
	if v.Kind() == reflect.Pointer {
		if v.IsNil() {
			return "null"
		}
		v = v.Elem()
	}
	if v.String() == "" {
		return `""`
	}
	return "(any)"
}

func hidePort(_ *scriptState, v reflect.Value) string {
	v = v.Convert(reflect.TypeFor[int64]())
	if v.Int() > 0 {
		return "(any)"
	}
	return strconv.FormatInt(v.Int(), 10)
}

// hideEpoch compares only whether there is an epoch.
func hideEpoch(_ *scriptState, v reflect.Value) string {
	if v.Int() >= 0 {
		return "(any)"
	}
	return strconv.FormatInt(v.Int(), 10)
}

// sortNumbers formats a list of partitions in ascending order.
func sortNumbers(s *scriptState, v reflect.Value) string {
	numbers := slices.Sorted(slices.Values(v.Interface().([]int32)))
	return s.show("", reflect.ValueOf(numbers))
}

// sortNames formats a list of names in ascending order.
func sortNames(s *scriptState, v reflect.Value) string {
	return s.show("", reflect.ValueOf(slices.Sorted(slices.Values(v.Interface().([]string)))))
}

func hideNumber(_ *scriptState, v reflect.Value) string {
	if v.Int() > 0 {
		return "(any)"
	}
	return strconv.FormatInt(v.Int(), 10)
}

// showID replaces a topic ID by the topic's name in the script.
func (s *scriptState) showID(v reflect.Value) string {
	id := v.Interface().([16]byte)
	if id == madeUpID {
		return "(made up)"
	}
	for alias, known := range s.topics {
		if known == id {
			return fmt.Sprintf("(id of %s)", alias)
		}
	}
	return "(any)"
}

// showProducer replaces a producer ID by its name in the script.
func (s *scriptState) showProducer(v reflect.Value) string {
	for name, p := range s.producers {
		if p.id == v.Int() {
			return "(" + name + ")"
		}
	}
	if v.Int() < firstAssigned || v.Int() >= madeUpProducers {
		return strconv.FormatInt(v.Int(), 10)
	}
	return "(new)"
}

// Brokers assign producer IDs from firstAssigned on. Scripts make up IDs from madeUpProducers on.
const (
	firstAssigned   = 0
	madeUpProducers = 1 << 40
)

// clockTolerance is how far a timestamp may be from the clock of the test to count as now.
const clockTolerance = 10 * time.Minute

// showTime formats a timestamp relative to the script's base time, or as "(now)".
func (s *scriptState) showTime(v reflect.Value) string {
	t := time.UnixMilli(v.Int())
	switch d := t.Sub(s.base); {
	case v.Int() < 0:
		return strconv.FormatInt(v.Int(), 10)
	case time.Since(t).Abs() < clockTolerance:
		return "(now)"
	case d.Abs() < 24*time.Hour:
		return fmt.Sprintf("(base%+d)", d.Milliseconds())
	}
	return strconv.FormatInt(v.Int(), 10)
}

// sortedIndices returns the indices of a list, sorted by the keys of its entries.
func (f *responseWriter) sortedIndices(v reflect.Value) []int {
	order := make([]int, v.Len())
	text := make([]string, v.Len())
	for i := range order {
		order[i] = i
		_, text[i] = f.key(v.Index(i), i)
		if p := v.Index(i).FieldByName("Partition"); p.IsValid() {
			text[i] = fmt.Sprintf("%020d", p.Int()+1<<40)
		}
		if k := v.Index(i).FieldByName("ApiKey"); k.IsValid() {
			text[i] = fmt.Sprintf("%05d", k.Int())
		}
		if k := v.Index(i).FieldByName("InstanceID"); k.IsValid() { // of members that are all new
			text[i] += f.state.show("InstanceID", k)
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(text[a], text[b]) })
	return order
}

// at returns a timestamp relative to the script's base time.
func (s *scriptState) at(millis int64) int64 { return s.base.UnixMilli() + millis }
