package command_test

import (
	"context"
	"os"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// consumeOrder reads one record and commits it. A consumer that is not robust stops at the first error.
func consumeOrder(addr string, isRobust bool) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	if err != nil {
		return err
	}
	defer client.Close()
	records := client.PollFetches(context.Background()).Records()
	err = client.CommitRecords(context.Background(), records...)
	if err != nil && isRobust {
		err = client.CommitRecords(context.Background(), records...)
	}
	return err
}

// TestRecipeForConsumers has the command of docs/verdict.md#test-redelivery-to-consumers.
func TestRecipeForConsumers(t *testing.T) {
	t.Parallel()
	for consumer, passes := range map[string]bool{"robust-consumer": true, "fragile-consumer": false} {
		p := commandtest.Start(t, []string{stepsVariable + "=idempotent " + consumer}, "", commandtest.Path(t),
			"--fault", "error REBALANCE_IN_PROGRESS before offset_commit group=billing", "--expect", "at-least-once", "--", os.Args[0])
		if code := p.Wait(t); (code == 0) != passes {
			t.Errorf("%s: exit code %d", consumer, code)
		}
	}
}
