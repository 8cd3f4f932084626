package faults

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/cell"
)

func TestWhyNotTwice(t *testing.T) {
	profile := &cell.Profile{Requests: []cell.RequestProfile{{HasKey: true}, {}, {LikeKey: "order[nonce]"}, {LikeKey: "order[nonce]"}}}
	const flag = "--requests-key 'order[nonce]', if that is its key"
	if got := whyNotTwice(profile); !slices.Equal(got, cell.NotTried(twiceAtOnce+", and a retry", noKey, flag+"; --retry for a retry")) {
		t.Errorf("got %+v", got)
	}
	profile.Retries = true
	if got := whyNotTwice(profile); !slices.Equal(got, cell.NotTried(twiceAtOnce, noKey, flag)) {
		t.Errorf("with --retry: %+v", got)
	}
}
