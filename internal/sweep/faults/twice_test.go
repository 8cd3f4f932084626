package faults

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

func TestWhyNotTwice(t *testing.T) {
	profile := &trial.Profile{Requests: []trial.RequestProfile{{HasKey: true}, {}, {LikeKey: "order[nonce]"}, {LikeKey: "order[nonce]"}}}
	const flag = "--requests-key 'order[nonce]', if that is its key"
	if got := whyNotTwice(profile); !slices.Equal(got, trial.NotTried(twiceAtOnce+", and a retry", noKey, flag+"; --retry for a retry")) {
		t.Errorf("got %+v", got)
	}
	profile.Retries = true
	if got := whyNotTwice(profile); !slices.Equal(got, trial.NotTried(twiceAtOnce, noKey, flag)) {
		t.Errorf("with --retry: %+v", got)
	}
}
