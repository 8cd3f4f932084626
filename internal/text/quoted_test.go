package text

import (
	"cmp"
	"testing"
)

func TestRedactSentences(t *testing.T) {
	r := NewRedactor("s", "record", "exactly-once", "Kafka", "tok-0123456789")
	for in, want := range map[string]string{
		"1 record was lost since the broker's restart, in 2 s":                  "",
		"PASSED: Kafka has each record; use --expect exactly-once":              "",
		"add --allow 'lost record'\n  and the record passes":                    "",
		"want postgres://USER:PASSWORD@HOST or ?password=PASSWORD&user=USER":    "",
		"PGPASSWORD is not set for postgres://app:{DB.password}@{DB.host}/shop": "",
		`the record "pw is record" was lost, and a record with tok-0123456789`:  `the record "pw is ***" was lost, and a record with ***`,
		"the record of INSERT INTO t VALUES ('record')":                         "the record of INSERT INTO t VALUES ('***')",
		"POST /hooks/record for a record, with --password s":                    "POST /hooks/*** for a record, with --password ***",
		"no record came:\n  login record\n  \n    at record\nfeed a record":     "no record came:\n  login ***\n  \n    at ***\nfeed a record",
		"two runs disagree\n  its output:\n    login record\n  feed a record":   "two runs disagree\n  its output:\n    login ***\n  feed a record",
		"a record failed. Its log: login record":                                "a record failed. Its log: login ***",
	} {
		if got := r.Learn(in).RedactSentences(in); got != cmp.Or(want, in) {
			t.Errorf("%s\nbecame %s\nwant   %s", in, got, cmp.Or(want, in))
		}
	}
}
