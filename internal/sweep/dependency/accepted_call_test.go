package dependency

import (
	"bytes"
	"testing"
)

func TestRecordLines(t *testing.T) {
	run := Run{Carries: func(values [][]byte) (c Carries) {
		for i, id := range []string{"o-01", "o-02"} {
			if bytes.Contains(values[0], []byte(id)) {
				c.Inputs = append(c.Inputs, i)
			}
		}
		return c
	}}
	const first, second = `{"id": "o-01"}`, `{"id": "o-02"}`
	for body, want := range map[string]int{
		first + "\n" + second + "\n":           2,
		first + "\r\n\xff\x00\r\n" + second:    3,
		first + "\n" + first:                   2,
		`{"count": 1}` + "\n" + first:          2,
		`{"first": "o-01"}` + "\n" + first:     0,
		"[\n" + first + ",\n" + second + "\n]": 0,
		"o-01\no-02":                           0,
	} {
		if got := run.recordLines(body); len(got) != want {
			t.Errorf("%q has the lines %q, want %d", body, got, want)
		}
	}
}
