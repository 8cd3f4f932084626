package trial

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
)

func TestPatternsOfOperations(t *testing.T) {
	at := func(position string) cell.Cell {
		c := cell.New("DB", cell.After, cell.Kill, position, "")
		c.Process, c.Request = "api", "POST /rpc (line 1)"
		return c
	}
	first, second := at("POST-rpc.1"), at("POST-rpc@2.1")
	for pattern, want := range map[string][2]bool{
		"POST-rpc": {true, true}, "POST-rpc.1": {true, true}, "DB/after/kill/POST-rpc": {true, true}, "*/*/*/*rpc.1": {true, true}, first.Name(): {true, true},
		"POST-rpc@1": {true, false}, "api:DB/*/kill/POST-rpc@1.1": {true, false},
		"POST-rpc@2": {false, true}, second.Name(): {false, true},
		"POST-rpc.2": {}, "POST-rpc@3": {}, "*2": {}, "POST-rpc@2.2": {},
	} {
		if got := [2]bool{first.Matches(pattern), second.Matches(pattern)}; got != want {
			t.Errorf("%s: got %v, want %v", pattern, got, want)
		}
	}
}
