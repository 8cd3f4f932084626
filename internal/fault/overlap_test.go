package fault

import "testing"

func TestReplaces(t *testing.T) {
	for _, c := range []struct {
		own, shared string
		want        bool
	}{
		{"drop before produce topic=orders nth=3", "nack after produce times=all", true},
		{"drop after fetch", "nack after produce times=all", false},
		{"drop before *", "nack before produce", true},
		{"drop before * group=billing", "nack before produce", false},
		{"drop before * txn=billing", "nack before produce", true},
		{"drop after fetch", "delay 1s before *", true},
		{"drop after produce topic=orders", "nack before produce topic=audit", false},
		{"drop after produce topic=orders,audit-1", "nack before produce topic=audit*", true},
		{"drop after produce topic=*-1", "nack before produce topic=audit*", true},
		{"drop after produce partition=0..2", "nack before produce partition=3", false},
		{"drop after produce partition=0..3", "nack before produce partition=3", true},
		{"observe after produce", "nack before produce", false},
	} {
		own, err := Parse(c.own)
		shared, sharedErr := Parse(c.shared)
		if err != nil || sharedErr != nil {
			t.Fatal(err, sharedErr)
		}
		if got := Replaces(own, shared); got != c.want {
			t.Errorf("%q replaces %q: %v, want %v", c.own, c.shared, got, c.want)
		}
	}
}
