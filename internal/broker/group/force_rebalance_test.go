package group

import (
	"slices"
	"testing"
)

func rebalance(id string) func(*harness) string {
	return func(h *harness) string {
		if err := h.ForceRebalance(id); err != nil {
			return err.Error()
		}
		return ""
	}
}

func TestRebalanceOnCommand(t *testing.T) {
	cases{
		"a classic group": slices.Concat(oneMember, []step{
			{rebalance("g"), ""},
			{heartbeat("A"), "REBALANCE_IN_PROGRESS"},
			{rebalance("g"), ""},
			{join("A"), "A-1: generation 2, consumer range, leader A-1, members A-1"},
		}),
		"a member of the consumer protocol": slices.Concat(oneConsumer, []step{
			{rebalance("g"), ""},
			{consumerHeartbeat("A"), "A: epoch 2 []"},
			{consumerHeartbeat("A", owning("t-0 t-1 t-2")), "A: epoch 2"},
			sleep(assignmentInterval),
			{consumerHeartbeat("A", owning("")), "A: epoch 3 [t-0 t-1 t-2]"},
			{describeConsumer("g"), "Stable 3 3 uniform A(3, t-0 t-1 t-2)"},
			{consumerHeartbeat("A"), "A: epoch 3"},
		}),
		"a member that has not taken its partitions yet": slices.Concat(oneConsumer, []step{
			{rebalance("g"), ""},
			sleep(assignmentInterval),
			{consumerHeartbeat("A", owning("")), "A: epoch 3"},
			{describeConsumer("g"), "Stable 3 3 uniform A(3, t-0 t-1 t-2)"},
		}),
		"no member": {
			{rebalance("g"), `there is no consumer group "g" with members, nor any other`},
			{join("A", inGroup("h")), "A-1: generation 1, consumer range, leader A-1, members A-1"},
			{rebalance("g"), `there is no consumer group "g" with members; there are h`},
		},
	}.run(t)
}
