package faults

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

func TestWhyNotTwice(t *testing.T) {
	profile := &trial.Profile{Requests: []trial.RequestProfile{{HasKey: true}, {}, {LikeKey: "order[nonce]"}, {LikeKey: "order[nonce]"}}}
	for _, profile.Retries = range []bool{false, true} {
		got := whyNotTwice(profile)
		if len(got) != 1 || got[0].Why != noKey || strings.Count(got[0].Flag, "--requests-key 'order[nonce]'") != 1 {
			t.Fatalf("got %+v, want the flag for the key", got)
		}
		if u := got[0]; (u.What == twiceAtOnce) != profile.Retries || strings.Contains(u.Flag, "--retry") == profile.Retries {
			t.Errorf("with retries=%t: got %+v, want a retry among what is not tried only without them", profile.Retries, u)
		}
	}
}
