package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// DeleteGroup deletes a group without members, and its offsets.
func DeleteGroup(ctx context.Context, client *kgo.Client, group string) error {
	admin := kadm.NewClient(client)
	_, err := admin.DeleteGroup(ctx, group)
	switch {
	case errors.Is(err, kerr.GroupIDNotFound):
		return unknownGroup(ctx, admin, group)
	case errors.Is(err, kerr.NonEmptyGroup):
		return fmt.Errorf("the group %q has members: stop them, or remove dead ones with fencepost groups remove-members", group)
	}
	return err
}
