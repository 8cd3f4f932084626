package sweep

import (
	"strings"
	"testing"
	"time"
)

func TestAdviceForLongSweep(t *testing.T) {
	for records, want := range map[int]string{24: "--quick", 2000: "an input of fewer records"} {
		f := &forecast{began: time.Now(), records: records}
		if _, got, _ := strings.Cut(f.adviceFor(&Options{}, time.Hour), "; "); !strings.HasPrefix(got, want) {
			t.Errorf("%d records: got %q, want %q first", records, got, want)
		}
	}
}
