package project

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
)

func TestSecretsOfTheCommand(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PAYMENTS_API_KEY", "made-up-7Qx41")
	t.Setenv("ROUTING_KEY", "order_events")
	t.Setenv("GROUP_KEY", "billing_v2")
	const line = "mysql -proot <schema.sql; ./billing order_events billing_v2 made-up-7Qx41 https://tok_4711@localhost"
	p, err := Read(t.Context(), Options{Command: []string{"sh", "-c", line}})
	if err != nil {
		t.Fatal(err)
	}
	p.Learn(&sweep.Start{HasConnected: true, Reads: []string{"order_events"}, Names: []string{"billing_v2"}})
	if want := "mysql -p*** <schema.sql; ./billing order_events billing_v2 *** https://***@localhost"; !strings.Contains(p.Scenario(), want) {
		t.Errorf("want %s in:\n%s", want, p.Scenario())
	}
}

func TestKeysStayOutOfTheFile(t *testing.T) {
	const key = "9fK2mQ7x" + "Lp41ZrT8wJ5v"
	const url = "postgres://app:s3cret@localhost/shop"
	files := map[string]string{".env": "A=" + url + "\nB=postgresql://app:s3cret@localhost/shop?tenant=b" + key}
	p := readConfined(t, files, Options{Command: []string{"./billing", "--chat=https://chat.invalid/hooks/c" + key, "d" + key, "--db=" + url + "2?tenant=e" + key}})
	p.Learn(nil)
	if got := p.Scenario(); strings.Contains(got, key) || !strings.Contains(got, "app:{A.password}@{A.host}:{A.port}/{A.database}?tenant=***") {
		t.Errorf("the file is:\n%s", got)
	}
	wantSentence(t, p.Missing, "B under env had a secret")
	wantSentence(t, p.Missing, "the command had a secret")
}
