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

// A program could not write to the file that its setting names.
func TestConfinedDatabaseFile(t *testing.T) {
	if _, err := read(t, map[string]string{".env": "DB=sqlite:///app.db"}, ""); err != nil {
		t.Fatal(err)
	}
	if p, err := Read(t.Context(), Options{Command: []string{"./billing"}, Confines: true}); err != nil || p.Obstacles == nil {
		t.Errorf("got no obstacle, and the error %v", err)
	}
}
