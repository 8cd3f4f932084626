package stage

import (
	"strings"
	"testing"
)

func TestFormerName(t *testing.T) {
	for patterns, want := range map[string]bool{
		"":                              false,
		"R.login.ana@example.com":       true,
		"R.login.ana@example.com.value": true,
		"R.login.*@*":                   true,
		"*.updated R.login.*@*":         true,
		"R.login.bo@example.com":        false,
		"R.login.*":                     false,
		"*.value":                       false,
		"R.login.*@* R.login.tries":     false,
	} {
		if got := usesFormerName(strings.Fields(patterns), "R.login.tries", "R.login.ana@example.com"); got != want {
			t.Errorf("%q: got %t", patterns, got)
		}
	}
}
