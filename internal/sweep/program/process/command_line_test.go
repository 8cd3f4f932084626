package process

import "testing"

func TestWindowsCommandLine(t *testing.T) {
	const want = `cmd /S /C "sqlite3 "C:\a b\db" "select id from ledger""`
	if got := windowsCommandLine([]string{"cmd", "/C", `sqlite3 "C:\a b\db" "select id from ledger"`}); got != want {
		t.Errorf("got %s", got)
	}
	if got := windowsCommandLine([]string{"python", "-c", `print("a")`}); got != "" {
		t.Errorf("got %s for another program", got)
	}
}
