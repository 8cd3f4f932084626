package group

import (
	"slices"
	"testing"
)

func TestAssignors(t *testing.T) {
	wide, narrow := Topic{[16]byte{'t'}, 5}, Topic{[16]byte{'u'}, 2}
	for _, tt := range []struct {
		name     string
		assignor string
		members  []subscriber
		want     []string
	}{
		{"uniform: even", "uniform", []subscriber{{"a", []Topic{wide}, nil}, {"b", []Topic{wide}, nil}}, []string{"t-0 t-2 t-4", "t-1 t-3"}},
		{"uniform: members keep their fair share", "uniform",
			[]subscriber{{"a", []Topic{wide}, nil}, {"b", []Topic{wide}, setOf(parsePartitions("t-0 t-1 t-2 t-3"))}}, []string{"t-2 t-3 t-4", "t-0 t-1"}},
		{"uniform: different subscriptions", "uniform",
			[]subscriber{{"a", []Topic{wide, narrow}, nil}, {"b", []Topic{narrow}, nil}}, []string{"t-0 t-1 t-2 t-3 t-4", "u-0 u-1"}},
		{"uniform: kept partitions are balanced", "uniform",
			[]subscriber{{"a", []Topic{narrow}, nil}, {"b", []Topic{wide, narrow}, setOf(parsePartitions("u-0 u-1"))}, {"c", []Topic{wide}, nil}},
			[]string{"u-0 u-1", "t-2 t-4", "t-0 t-1 t-3"}},
		{"uniform: no topics", "uniform", []subscriber{{"a", nil, nil}}, []string{""}},
		{"range: ordered by member id", "range", []subscriber{{"b", []Topic{wide, narrow}, nil}, {"a", []Topic{wide, narrow}, nil}}, []string{"t-3 t-4 u-1", "t-0 t-1 t-2 u-0"}},
		{"range: different subscriptions", "range", []subscriber{{"a", []Topic{wide}, nil}, {"b", []Topic{narrow}, nil}}, []string{"t-0 t-1 t-2 t-3 t-4", "u-0 u-1"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var got []string
			for _, s := range assignors[tt.assignor](tt.members) {
				got = append(got, formatPartitions(s.byTopic()))
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
