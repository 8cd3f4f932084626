package unstorable

import (
	"fmt"
	"maps"
	"strings"
	"testing"
)

func TestWithHugeNumbers(t *testing.T) {
	for _, c := range []struct {
		name        string
		records     []string // the first is the model
		rejectsZero bool
		want        string
	}{
		{"a text is enough", []string{`{"id":"o-1","n":1}`, `{"id":"o-2","n":2}`}, true, `{"id":"zq\u0000zq","n":2000000077}`},
		{"the database stores the text", []string{`{"id":"o-1","n":1}`, `{"id":"o-2","n":2}`}, false, `{"id":"zq\u0000zq","n":9000000000000000077}`},
		{"no text varies", []string{`{"n":1,"source":"shop1"}`, `{"n":2,"source":"shop1"}`}, true, `{"n":9000000000000000077,"source":"shop1"}`},
		{"fractions", []string{`{"a":1,"b":"1.50"}`, `{"a":2.5,"b":"2.50"}`}, true, `{"a":` + hugeFraction + `,"b":"` + hugeFraction + `"}`},
		{"times and types", []string{`{"at":1700000000000,"day":"2024-01-01","type":"a"}`, `{"at":1700000000001,"day":"2024-01-02","type":"b"}`}, true,
			`{"at":1700000000000,"day":"2024-01-01","type":"a"}`},
		{"an id like a time", []string{`{"id":1700000001}`, `{"id":1700000002}`}, true, `{"id":9000000000000000077}`},
		{"an enum", []string{`{"in":"EUR"}`, `{"in":"USD"}`, `{"in":"EUR"}`, `{"in":"USD"}`}, true, `{"in":"EUR"}`},
		{"a UUID", []string{`{"id":"5d1c7001-8a3e-4b6f-9c27-41e0b7d3a901"}`, `{"id":"5d1c7002-8a3e-4b6f-9c27-41e0b7d3a902"}`}, true,
			`{"id":"fe000077-8a3e-4b6f-9c27-fe0000fe0077"}`},
		{"nested", []string{`{"items":[{"sku":"s1"},null],"ok":true}`, `{"items":[{"sku":"s2"}],"ok":false}`}, true, `{"items":[{"sku":"zq\u0000zq"},null],"ok":true}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := copyFirst(WithHugeNumbers, c.records, c.rejectsZero).Value; string(got) != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestWithBadTexts(t *testing.T) {
	for _, c := range []struct {
		name        string
		records     []string
		rejectsZero bool
		want        string
		hasBadText  bool
	}{
		{"numbers stay", []string{`{"id":"o-1","n":1,"sum":"1.50"}`, `{"id":"o-2","n":2,"sum":"2.50"}`}, true, `{"id":"zq\u0000zq","n":1,"sum":"1.50"}`, true},
		{"the database stores a zero byte", []string{`{"id":"o-1","n":1}`, `{"id":"o-2","n":2}`}, false, `{"id":"` + strings.Repeat("zq", 2000) + `","n":1}`, true},
		{"no text varies", []string{`{"n":1,"source":"shop1"}`, `{"n":2,"source":"shop1"}`}, true, `{"n":1,"source":"shop1"}`, false},
		{"a UUID", []string{`{"id":"5d1c7001-8a3e-4b6f-9c27-41e0b7d3a901"}`, `{"id":"5d1c7002-8a3e-4b6f-9c27-41e0b7d3a902"}`}, true,
			`{"id":"fe000077-8a3e-4b6f-9c27-fe0000fe0077"}`, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := copyFirst(WithBadTexts, c.records, c.rejectsZero); string(got.Value) != c.want || got.HasBadText != c.hasBadText {
				t.Errorf("got  %s, %t\nwant %s, %t", got.Value, got.HasBadText, c.want, c.hasBadText)
			}
		})
	}
}

func TestCopyFitsSchema(t *testing.T) {
	samples := [][]byte{[]byte(`{"id":"o-1","size":"s1"}`), []byte(`{"id":"o-2","size":"s2"}`)}
	sizeIsEnum := func(record []byte) bool { return strings.Contains(string(record), `"size":"s`) }
	if got := WithBadTexts(samples[0], samples, true, sizeIsEnum); string(got.Value) != `{"id":"zq\u0000zq","size":"s1"}` || len(got.Changes) != 1 {
		t.Errorf("got %s with the changes %q", got.Value, got.Changes)
	}
}

func TestKeptIDs(t *testing.T) {
	var records []string
	for n := range 4 {
		const format = `{"id":"o-%d","account":%d,"owner":%q,"type":%q,"version":1}`
		records = append(records, fmt.Sprintf(format, n, 7001+n%2, []string{"ada", "bo"}[n%2], []string{"debit", "credit"}[n%2]))
	}
	if got := copyFirst(WithBadTexts, records, true).KeptIDs; !maps.Equal(got, map[string]string{"7001": "account", "ada": "owner"}) {
		t.Errorf("got %q, want the account and its owner", got)
	}
}

func TestCopyFitsBlob(t *testing.T) {
	for _, texts := range []int{14, 15, 16, 100, 2000} {
		var skus []string
		for i := range texts {
			skus = append(skus, fmt.Sprintf(`"sku-%d"`, i))
		}
		c := copyFirst(WithBadTexts, []string{`{"skus":[` + strings.Join(skus, ",") + `]}`}, false)
		if len(c.Value) >= 60_000 || !strings.Contains(string(c.Value), strings.Repeat("zq", 128)) {
			t.Errorf("the copy with %d texts has %d bytes, and %q", texts, len(c.Value), c.Changes)
		}
		if len(c.Changes) != 1 || len(c.Changes[0]) > 40 {
			t.Errorf("the changes of %d texts are %q", texts, c.Changes)
		}
	}
}

func copyFirst(makeCopy func([]byte, [][]byte, bool, Schema) Copy, records []string, rejectsZero bool) Copy {
	var samples [][]byte
	for _, record := range records {
		samples = append(samples, []byte(record))
	}
	return makeCopy(samples[0], samples, rejectsZero, func([]byte) bool { return true })
}
