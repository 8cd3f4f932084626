package unstorable

import "testing"

func TestCopy(t *testing.T) {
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
			var samples [][]byte
			for _, record := range c.records {
				samples = append(samples, []byte(record))
			}
			if got, _ := Copy(samples[0], samples, c.rejectsZero); string(got) != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}
