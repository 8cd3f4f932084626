package compare

import (
	"strings"
	"testing"
)

var clockOfTest = Clock{Began: 1_800_000_000} // in January 2027

func TestDayBeforeTimestamp(t *testing.T) {
	for value, want := range map[string]string{
		"1800000000":    "1799913600",
		"1800000000.25": "1799913600.25",
		"1800000000000": "1799913600000",
		"1250":          "",
		"paid":          "",
	} {
		if _, got, isTime := clockOfTest.DayBefore(value); got != want || isTime != (want != "") {
			t.Errorf("%s: got %q and %v, want %q", value, got, isTime, want)
		}
	}
}

func TestTimeInArray(t *testing.T) {
	for array, isTime := range map[string]bool{
		"[2027, 1, 15]":                  true,
		"[2027, 1, 15, 8, 0, 0, 500]":    true,
		"[2027, 1]":                      false,
		"[2027, 1, 15, 8, 0, 0, 500, 9]": false,
		"[1250, 1, 15]":                  false,
	} {
		fields := FieldsOf(TopicSink, &records(`{"at": ` + array + "}")[0], clockOfTest)
		if got := fields["value.at"] == AnyTime; got != isTime {
			t.Errorf("%s has the fields %v", array, fields)
		}
	}
}

func TestTimeInText(t *testing.T) {
	for text, isTime := range map[string]bool{"8:15": true, "sent at 2027-01-15T08:00:00Z": true, "1800000000": true, "437": false, "o-1250": false} {
		if got := clockOfTest.withoutTimes(text); strings.Contains(got, AnyTime) != isTime {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}
