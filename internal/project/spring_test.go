package project

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
)

func TestSpringForms(t *testing.T) {
	const url = "jdbc:postgresql://localhost/shop"
	const source = "db.url: " + url + "\ndb.username: app\n"
	for name, c := range map[string]struct{ extension, content, unread string }{
		"its own name":        {"yml", "db.url: ${DB_URL:" + url + "}\ndb.username: ${DB_USERNAME:app}", ""},
		"a comment after ---": {"yml", "a: 1\n--- # database\n" + source, ""},
		"PowerShell":          {"properties", string(fixture.AsSaved(source)["PowerShell"]), ""},
		"a byte order mark":   {"properties", "\uFEFF" + source, ""},
		"a key in brackets":   {"yml", source + "map:\n  [a.b]: c", ""},
		"a merge":             {"yml", "login: &login {username: app}\ndb: {<<: *login, url: '" + url + "'}", ""},
		"jdbc-url":            {"yml", "db.jdbc-url: " + url + "\ndb.username: app", ""},
		"Quarkus":             {"properties", "%dev.db.url=jdbc:mysql://db.invalid/a\n%prod." + source, ""},
		"an import":           {"yml", source + "spring.config.import: db.yml", "spring.config.import"},
		"a group":             {"yml", source + "spring.profiles: {active: local, group.local: db}", "spring.profiles.group.local"},
		"an inactive group":   {"yml", source + "spring.profiles.group.prod: db", ""},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := read(t, map[string]string{"application." + c.extension: c.content}, "")
			if err != nil {
				t.Fatal(err)
			}
			got := strings.Join(slices.Concat(p.Program.Dependencies, p.Obstacles), "\n")
			if strings.Replace(got, "_JDBC", "", 1) != "DB_URL="+url+"?user=app" {
				t.Errorf("got %q", got)
			}
			wantSentence(t, p.Unread, c.unread)
		})
	}
}

// wantSentence wants no sentence for "".
func wantSentence(t *testing.T, got []string, want string) {
	t.Helper()
	if (want == "") != (got == nil) || !strings.Contains(strings.Join(got, "\n"), want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSpringLimits(t *testing.T) {
	var keys strings.Builder
	for i := range 90_000 {
		fmt.Fprintf(&keys, "k%d: v\n", i)
	}
	for _, content := range []string{keys.String(), "a: " + strings.Repeat("[", 50_000) + strings.Repeat("]", 50_000), "a: &a [*a]"} {
		if _, err := read(t, map[string]string{"application.yml": content}, ""); err == nil {
			t.Errorf("%.20s: got no error", content)
		}
	}
}

func TestTypeHeader(t *testing.T) {
	const deserializer = "a=org.springframework.kafka.support.serializer.JsonDeserializer\n"
	for content, want := range map[string]bool{"": false, deserializer: true, deserializer + "properties[spring.json.value.default.type]=Order": false} {
		p, err := read(t, map[string]string{"application.properties": content}, "")
		if err != nil || strings.Contains(fmt.Sprint(p.InputAdvice()), "__TypeId__") != want {
			t.Errorf("%q: got %q and %v", content, p.InputAdvice(), err)
		}
	}
}
