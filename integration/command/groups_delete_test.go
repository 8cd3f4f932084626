package command_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestGroupsDelete(t *testing.T) {
	t.Parallel()
	b := startAtFixedPort(t, "--topic", "orders")
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 5, -1)
	for _, group := range []string{"audit", "shipping", "billing"} {
		if err := kadm.NewClient(b.client()).CommitAllOffsets(t.Context(), group, offsets); err != nil {
			t.Fatal(err)
		}
	}
	b.want("groups delete audit", 0, "")
	b.want("groups delete audit", 2, `there is no group "audit", only "billing", "shipping"`)

	member := b.client(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
	b.want("wait assigned billing", 0, "")
	b.want("groups delete billing", 2, `the group "billing" has members`)
	b.want("groups delete billing", 2, "try: fencepost groups, to see")
	member.Close()
	b.want("groups delete audit billing", 2, `there is no group "audit"`)
	b.want("groups delete billing", 2, `there is no group "billing", only "shipping"`)
}
