package compare

import (
	"testing"
	"time"
)

// TestTimesInZones has a moment at which the two zones are in different years.
func TestTimesInZones(t *testing.T) {
	now := time.Date(2030, 1, 1, 1, 2, 3, 0, time.UTC)
	clock := Clock{Began: float64(now.Unix())}
	for _, offset := range []int{-(3*3600 + 1800), 5*3600 + 2700} {
		local := now.In(time.FixedZone("", offset))
		for layout, shift := range map[string]int{time.RFC3339: 0, "2006-01-02 15:04:05-0700": 0, time.DateTime: offset} {
			value := local.Format(layout)
			seconds, before, isTime := clock.DayBefore(value)
			if !isTime || seconds != clock.Began+float64(shift) || before != local.AddDate(0, 0, -1).Format(layout) {
				t.Errorf("%s is %v s from now, and the day before is %q", value, seconds-clock.Began, before)
			}
			if got := LacksZone(value); got != (layout == time.DateTime) {
				t.Errorf("LacksZone(%s) = %t", value, got)
			}
		}
		for _, layout := range []string{time.RFC3339, time.DateTime, time.DateOnly, "20060102-150405"} {
			if got := clock.withoutTimes(local.Format(layout)); got != AnyTime {
				t.Errorf("%s is compared as %q", local.Format(layout), got)
			}
		}
	}
}
