package project

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestLocalServers(t *testing.T) {
	const address = "127.0.0.1:7001"
	for _, dotEnv := range []string{
		"QDRANT_URL=http://" + address,
		"KAFKA_SCHEMA_REGISTRY_URL=http://" + address,
		"PRICES=" + address,
		"SMTP_HOST=127.0.0.1\nSMTP_PORT=7001",
		"APIS=http://pay.invalid,http://" + address,
	} {
		files, o := map[string]string{".env": dotEnv}, Options{Command: []string{"./billing"}}
		p := readConfined(t, files, o)
		if p.Obstacles != nil || p.Program.MayConnect != nil || !strings.Contains(p.Scenario(), "#   - "+address) {
			t.Errorf("%s: got the obstacles %q, and\n%s", dotEnv, p.Obstacles, p.Scenario())
		}
		wantSentence(t, p.Refused, "add --may-connect "+address)

		o.MayConnect = []string{address}
		p = readConfined(t, files, o)
		if !slices.Equal(p.Program.MayConnect, o.MayConnect) || strings.Contains(fmt.Sprint(p.Refused), address) {
			t.Errorf("%s: may connect to %q, and is refused %q", dotEnv, p.Program.MayConnect, p.Refused)
		}
	}
}

func TestConfinedDatabaseFile(t *testing.T) {
	for value, want := range map[string]struct {
		file      string
		isOutside bool
	}{
		"sqlite:///shop.db": {file: "shop.db"}, "file:./dev.db?connection_limit=1": {file: "./dev.db"}, "store": {file: "store"},
		"sqlite:////data/shop.db": {"app.db", true}, "jdbc:sqlite:/data/shop.db": {"app.db", true}, "jdbc:h2:file:~/shop": {"app.db", true},
	} {
		if _, err := read(t, map[string]string{".env": "DB=" + value, "store": "SQLite format 3\x00"}, ""); err != nil {
			t.Fatal(err)
		}
		p, err := Read(t.Context(), Options{Command: []string{"./billing"}, Confines: true})
		if err != nil {
			t.Fatal(err)
		}
		if p.Obstacles != nil || (p.Refused != nil) != want.isOutside || !strings.Contains(p.Scenario(), "sqlite3 "+want.file+" ") {
			t.Errorf("%s: got the obstacles %q, the refusals %q, and:\n%s", value, p.Obstacles, p.Refused, p.Scenario())
		}
	}
}
