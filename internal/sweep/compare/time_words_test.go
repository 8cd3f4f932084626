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
		`"at": "2026-12-01T10:01:02Z"`:         "at | 2026-12-01T10:01:02Z",
		"2026-12-01T10:01:02.120-05:00":        "2026-12-01T10:01:02.120-05:00",
		"2026-12-01 10:01:02.5+00":             "2026-12-01",
		"Tue, 01 Dec 2026 10:01:02 GMT o-7":    "o-7 | Tue, 01 Dec 2026",
		"Tue Dec  1 10:01:02 UTC":              "Tue Dec  1",
		"due Dec 1, 2026 or 12/24/2026 3:04PM": "due | or | Dec 1, 2026 | 12/24/2026",
		"2026/12/01,10:01:02,1007":             "1007 | 2026/12/01",
		"20261201T100102Z 01.12.2026":          "20261201T100102Z | 01.12.2026",

		"INV-2026-0001 INV-2026/10/17 2026/10/170": "INV-2026-0001 | INV-2026 | 10 | 17 | 2026 | 10 | 170",
		"10.0.0.12:22 10.0.0.1:8080 1:12":          "10.0.0.12 | 22 | 10.0.0.1 | 8080 | 1 | 12",
		"o12:34:56 12:34:56ab":                     "o12 | 34 | 56 | 12 | 34 | 56ab",
		"12 mayors 2026, May 12":                   "12 | mayors | 2026 | May | 12",
	} {
		var names []string
		eachName([]byte(text), func(_, text []byte, _ *timeWord) { names = append(names, string(text)) })
		if got := strings.Join(names, " | "); got != want {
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

func TestTimesOfInput(t *testing.T) {
	// each returns a text for each of nine hours, with one of three sensors in place of $.
	each := func(layout string) (all []string) {
		for i := range 9 {
			all = append(all, strings.ReplaceAll(time.Date(2026, 12, 1, i, 0, 0, 0, time.UTC).Format(layout), "$", fmt.Sprint("s-", i%3)))
		}
		return all
	}
	readings, days := each("$ "+time.RFC3339), []string{"2026-10-17 09:00:00", "2026-10-18 09:00:00", "2026-10-19 09:00:00"}
	batches := func(n int) (all []string) {
		for batch := range slices.Chunk(readings, n) {
			all = append(all, strings.Join(batch, ", "))
		}
		return all
	}
	var binary []string
	for _, at := range each("2006-01-02T00:15:05.000Z") { // one for each minute
		binary = append(binary, avro(at, 25))
	}
	lastSeen := func(first int) []string { return readings[first : first+3] }
	for name, c := range map[string]struct {
		input, a, b, run []string
		want             string
	}{
		"only times tell records apart": {input: readings, a: readings, run: readings[1:], want: "lost out 2026-12-01T00:00:00Z"},
		"in binary data":                {input: binary, a: binary, run: binary[1:], want: "lost out 2026-12-01T00:00:00.000Z"},
		"in other batches":              {input: readings, a: batches(3), b: batches(9), run: batches(2)},
		"with another zone suffix":      {input: readings, a: each("2006-01-02T15:04:05.000-07:00"), run: each("2006-01-02T15:04")[1:], want: "lost out 2026-12-01T00:00:00Z"},
		"with a space for the T":        {input: readings, a: each("$ " + time.DateTime), run: each("$ " + time.DateTime)[1:], want: "lost out s-0"},
		"only the date":                 {input: days, a: []string{"2026-10-17", "2026-10-18"}, run: []string{"2026-10-18"}, want: "lost out 2026-10-17"},
		"the last time of each sensor":  {input: readings, a: lastSeen(6), run: lastSeen(3)},
		"a watermark":                   {input: readings, a: readings, b: slices.Concat(lastSeen(0), lastSeen(6), lastSeen(6)), run: slices.Concat(lastSeen(6), lastSeen(6), lastSeen(6))},
	} {
		t.Run(name, func(t *testing.T) {
			if c.b == nil {
				c.b = c.a
			}
			reference, err := NewReference(Rules{Input: index(c.input...)}, Run{"out": records(c.a...)}, Run{"out": records(c.b...)})
			if err != nil {
				t.Fatal(err)
			}
			if got := summary(reference.Compare(Run{"out": records(c.run...)})); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestIDsLikeDates(t *testing.T) {
	for _, format := range []string{"2026-10-1%d", "2026/10/1%d", "INV-2026-000%d", "20261201T10010%dZ", "20261017-1001-4b6f-9c27-41e0b7d3a90%d", "web-1%d:22"} {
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
	if NewBackground([]string{"out"}, input, Words{}).IsOfInput(&records(`{"alive": "2027-01-04T17:30:02Z"}`)[0]) {
		t.Error("a heartbeat counts as an output of the input")
	}
}

// TestDeadLetterWithoutDate has a dead letter that leaves out the date, whose parts are no words of the record's own.
func TestDeadLetterWithoutDate(t *testing.T) {
	const format = `{"id": "o-%d", "cents": 43%[1]d, "at": "Tue, 01 Dec 2026 10:01:0%[1]d GMT"}`
	x := index(fmt.Sprintf(format, 1), fmt.Sprintf(format, 2))
	if got := NewSideOutputs(x, Run{"rejected": records("o-2 432")}, nil).Holder(1); got.Has != HasValue {
		t.Errorf("got %+v", got)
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
			if !slices.IsSorted([]int{last, w.start, w.from, w.to, w.end, len(field)}) {
				t.Errorf("got %+v after %d", w, last)
			}
			last = w.end
		}
	})
}
