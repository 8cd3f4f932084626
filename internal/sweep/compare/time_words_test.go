package compare

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var timeLayouts = []string{
	time.RFC3339, "2006-01-02T15:04:05.000Z07:00", "2006-01-02T15:04:05,000Z", "2006-01-02T15:04:05-07:00", "2006-01-02T15:04:05-0700", "2006-01-02T15:04Z",
	"20060102T150405Z", "2006-01-02 15:04:05Z", "2006-01-02 15:04:05.999999-07", time.DateTime, time.RFC1123, time.RFC1123Z, time.UnixDate, time.Kitchen,
	"02/Jan/2006:15:04:05 -0700", "1/2/2006 3:04:05 PM", "2006/01/02 15:04:05", "02.01.2006 15:04:05", "January 2, 2006", "15:04:05Z", "15:04:05.000Z",
	"seen at 2006-01-02T15:04:05Z, by hand", "report_2006-01-02T15:04:05Z.json",
}

func TestTimeWords(t *testing.T) {
	for text, want := range map[string]string{
		`"at": "2026-12-01T10:01:02Z"`:         "2026-12-01 10:01:02",
		"2026-12-01T10:01:02.120-05:00":        "2026-12-01 10:01:02.12",
		"2026-12-01 10:01:00.000+00":           "2026-12-01 10:01",
		"Tue, 01 Dec 2026 10:01:02 GMT o-7":    "01 Dec 2026 | 10:01:02",
		"Tue Dec  1 10:01:02 UTC":              "Dec  1 | 10:01:02",
		"due Dec 1, 2026 or 12/24/2026 3:04PM": "Dec 1, 2026 | 12/24/2026 | 3:04",
		"2026/12/01,10:01:02,1007":             "2026/12/01 | 10:01:02",

		"20261201T100102Z 01.12.2026":              "",
		"INV-2026-0001 INV-2026/10/17 2026/10/170": "",
		"10.0.0.12:22 10.0.0.1:8080 1:12":          "",
		"o12:34:56 12:34:56ab":                     "",
		"12 mayors 2026, May 12":                   "",
	} {
		var times []string
		for _, w := range appendTimes(nil, []byte(text), false) {
			times = append(times, strings.TrimSpace(fmt.Sprintf("%s %s", w.day, w.value)))
		}
		if got := strings.Join(times, " | "); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

// TestClockNamesNoRecord has a program that skips the views, and stamps the payments with its clock.
func TestClockNamesNoRecord(t *testing.T) {
	viewed, now := time.Date(2026, 12, 1, 10, 1, 0, 0, time.UTC), time.Date(2027, 1, 4, 17, 30, 0, 0, time.UTC)
	const step = 25*time.Hour + time.Second // so that each part of a time differs
	for _, layout := range timeLayouts {
		t.Run(layout, func(t *testing.T) {
			var input []string
			for i := range 6 {
				at := viewed.Add(time.Duration(i) * step).Format(layout)
				input = append(input, fmt.Sprintf(`{"id": "v-%d", "at": %q}`, i, at), fmt.Sprintf(`{"id": "o-%d"}`, i))
			}
			run := func(n int) (outputs []Record) {
				for i := range 6 {
					outputs = append(outputs, records(fmt.Sprintf(`{"order": "o-%d", "at": %q}`, i, now.Add(time.Duration(n)*step).Format(layout)))...)
				}
				return outputs
			}
			reference, err := NewReference(Rules{Input: index(input...)}, Run{"out": run(0)}, Run{"out": run(1)})
			if err != nil {
				t.Fatal(err)
			}
			for n := range 7 {
				if got := summary(reference.Compare(Run{"out": run(n)[1:]})); got != "lost out o-0" {
					t.Errorf("with %s: got %q", run(n)[0].Value, got)
				}
			}
		})
	}
}

// TestTimesOfInput has records that only their times tell apart, and outputs that copy those times.
func TestTimesOfInput(t *testing.T) {
	for name, c := range map[string]struct {
		step          time.Duration
		input, output string
	}{
		"unchanged":              {time.Second, time.RFC3339, time.RFC3339},
		"with a space for the T": {1001 * time.Millisecond, "2006-01-02T15:04:05.000Z", "2006-01-02 15:04:05.000Z"},
		"without the day":        {time.Second, time.RFC3339, "15:04:05Z"},
		"the start of its hour":  {time.Hour, time.RFC3339, "2006-01-02T15:00:00Z"},
		"only the day":           {24 * time.Hour, time.DateTime, time.DateOnly},
		"with a weekday":         {24 * time.Hour, time.RFC1123, time.RFC1123},
	} {
		t.Run(name, func(t *testing.T) {
			var input, outputs []string
			for i := range 6 {
				at := time.Date(2026, 12, 1, 10, 1, 2, 0, time.UTC).Add(time.Duration(i) * c.step)
				input, outputs = append(input, at.Format(c.input)), append(outputs, at.Format(c.output))
			}
			x := index(input...)
			for i, output := range records(outputs...) {
				if got, _ := x.Carried(&output); !slices.Equal(got, []int{i}) {
					t.Errorf("%s names the records %v, want %d", output.Value, got, i)
				}
			}
		})
	}
}

func TestIDsLikeDates(t *testing.T) {
	for _, format := range []string{"2026-10-1%d", "INV-2026-000%d", "20261201T10010%dZ", "20261017-1001-4b6f-9c27-41e0b7d3a90%d", "web-1%d:22"} {
		var input, outputs []string
		for i := range 4 {
			id := fmt.Sprintf(format, i)
			input, outputs = append(input, fmt.Sprintf(`{"id": %q}`, id)), append(outputs, fmt.Sprintf(`{"order": %q, "at": "2026-10-11T10:01:02Z"}`, id))
		}
		x := index(input...)
		for i, output := range records(outputs...) {
			if got, _ := x.Carried(&output); !slices.Equal(got, []int{i}) {
				t.Errorf("%s names the records %v", output.Value, got)
			}
		}
	}
}

func TestHeartbeatWithTime(t *testing.T) {
	input := Words{}
	input.Add(&records(`{"id": "o-1", "at": "2026-12-01T10:01:02Z"}`)[0])
	b := NewBackground([]string{"out"}, input, Words{})
	for output, want := range map[string]bool{`{"alive": "2027-01-04T17:30:02Z"}`: false, `{"paid": "2026-12-01 10:01:02Z"}`: true} {
		if got := b.IsOfInput(&records(output)[0]); got != want {
			t.Errorf("%s is of the input: got %t", output, got)
		}
	}
}

// FuzzTimeWords checks that times are in the field and in order, whatever its bytes are.
func FuzzTimeWords(f *testing.F) {
	for _, layout := range timeLayouts {
		f.Add([]byte(layout))
	}
	f.Fuzz(func(t *testing.T, field []byte) {
		last := 0
		for _, w := range appendTimes(nil, field, isBinary(field)) {
			if !slices.IsSorted([]int{last, w.start, w.end, len(field)}) {
				t.Errorf("got %+v after %d", w, last)
			}
			last = w.end
		}
	})
}
