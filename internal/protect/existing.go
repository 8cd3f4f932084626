package protect

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// askTimeout is how long the cluster may take for all lists, or to say whether one name is visible.
	askTimeout = 30 * time.Second
	// askPause is the time before another attempt, as while a coordinator loads its groups.
	askPause = 100 * time.Millisecond
)

// listed has the names of one kind that a cluster has.
type listed struct {
	names map[string]bool
	err   error // why some may be missing
}

func listAll(client *kgo.Client) map[Kind]listed {
	ctx, cancel := context.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	all := map[Kind]listed{}
	for _, kind := range []Kind{Topic, Group, TransactionalID} {
		found := listed{names: map[string]bool{}}
		err := retry(ctx, func() error {
			names, err := list(ctx, client, kind)
			for _, name := range names {
				found.names[name] = true
			}
			return err
		})
		if err != nil {
			found.err = fmt.Errorf("the list of %ss has failed: %w", kind, err)
		}
		all[kind] = found
	}
	return all
}

// list may return some names with an error, if only one broker fails.
func list(ctx context.Context, client *kgo.Client, kind Kind) (names []string, err error) {
	switch kind {
	case Group:
		groups, err := kadm.NewClient(client).ListGroups(ctx)
		return groups.Groups(), firstCause(err)
	case TransactionalID:
		transactions, err := kadm.NewClient(client).ListTransactions(ctx, nil, nil)
		return transactions.TransactionalIDs(), firstCause(err)
	default:
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client)
		if err != nil {
			return nil, err
		}
		for _, t := range resp.Topics { // a topic with an error, as without a leader, exists all the same
			names = append(names, orEmpty(t.Topic))
		}
		return names, kerr.ErrorForCode(resp.ErrorCode)
	}
}

// firstCause returns the error of the first broker that has failed, which errors.As does not find in a kadm.ShardErrors.
func firstCause(err error) error {
	if shards, ok := errors.AsType[*kadm.ShardErrors](err); ok && len(shards.Errs) > 0 {
		return shards.Errs[0].Err
	}
	return err
}

// checkVisible returns an error if a resource may be missing from its list although it exists. Kafka silently leaves out what the
// user has no right to describe, and the groups and transactional ids that have no coordinator. The program may have other rights than Fencepost.
func checkVisible(ctx context.Context, client *kgo.Client, r Resource) error {
	// The result concerns the whole command, so it must not depend on a client that is killed meanwhile.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTimeout)
	defer cancel()
	err := retry(ctx, func() error { return describe(ctx, client, r) })
	if err != nil {
		return fmt.Errorf("its own user cannot describe it: %w", err)
	}
	return nil
}

// describe sends a request that needs the same right as an entry in the list.
func describe(ctx context.Context, client *kgo.Client, r Resource) error {
	if r.Kind == Topic {
		req := kmsg.NewPtrMetadataRequest()
		req.Topics = []kmsg.MetadataRequestTopic{{Topic: &r.Name}}
		resp, err := req.RequestWith(ctx, client)
		if err == nil && len(resp.Topics) > 0 && resp.Topics[0].ErrorCode == kerr.TopicAuthorizationFailed.Code {
			return kerr.TopicAuthorizationFailed
		}
		return err
	}
	req := kmsg.NewPtrFindCoordinatorRequest()
	req.CoordinatorKey, req.CoordinatorKeys = r.Name, []string{r.Name}
	if r.Kind == TransactionalID {
		req.CoordinatorType = 1
	}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	if len(resp.Coordinators) > 0 {
		return kerr.ErrorForCode(resp.Coordinators[0].ErrorCode)
	}
	return kerr.ErrorForCode(resp.ErrorCode)
}

// retry calls ask until Kafka's error is not one that passes, or ctx ends.
func retry(ctx context.Context, ask func() error) error {
	for {
		err := ask()
		if !kerr.IsRetriable(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(askPause):
		}
	}
}
