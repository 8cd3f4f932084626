package sweep

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func TestAdviceForLongSweep(t *testing.T) {
	for records, gist := range map[int]string{24: "--quick comes first", 2000: "an input of fewer records comes first"} {
		f := &forecast{began: time.Now(), records: records}
		savedtext.Check(t, "means: "+gist, f.adviceFor(&Options{}, 50*time.Minute+10*time.Second))
	}
}
