// This is the smallest test that imports the root package. bench/compile times its build.
package root

import (
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestHTTP(t *testing.T) {
	if b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0")); b.HTTPAddr() == "" {
		t.Error("the broker has no HTTP address")
	}
}
