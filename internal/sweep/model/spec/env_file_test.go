package spec

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/google/go-cmp/cmp"
)

func TestResolve(t *testing.T) {
	file := filepath.Join(t.TempDir(), ".env")
	content := "A=postgres://file/a\nB=postgres://file/b\nDB_PASSWORD='s3 cret/@'\nJ_PASS=s3cret\nDSN=host=h user=u password='a\\'b' dbname=d TimeZone=Asia/Tokyo\n"
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("B", "postgres://environment/b")
	t.Setenv("C", "stub")
	p := Program{EnvFile: file, Dependencies: []string{"A", "B", "C", "DSN", "DB_URL=mysql://app@h/d", "DB=mysql://app:own@h/d", "J=jdbc:postgresql://h/d?user=app"}}
	if err := p.Resolve(); err != nil {
		t.Fatal(err)
	}
	want := []string{
		"A=postgres://file/a", "B=postgres://environment/b", "C=stub", "DSN=postgres://u:a%27b@h:5432/d?TimeZone=Asia/Tokyo",
		"DB_URL=mysql://app:s3%20cret%2F%40@h/d", "DB=mysql://app:own@h/d", "J=jdbc:postgresql://h/d?user=app&password=s3cret",
	}
	if diff := cmp.Diff(want, p.Dependencies); diff != "" || !slices.Contains(p.FileEnv, "B=postgres://environment/b") {
		t.Errorf("the variables are %q (-want +got):\n%s", p.FileEnv, diff)
	}
	if got := p.Redactor().Redact("login with s3 cret/@ failed"); strings.Contains(got, "cret") {
		t.Errorf("the secret is in %q", got)
	}
	if err := (&Program{Dependencies: []string{"NO_SUCH_URL"}}).Resolve(); err == nil || !strings.Contains(err.Error(), "NO_SUCH_URL=URL") {
		t.Errorf("got %v for a variable that is not set", err)
	}
	if _, err := (&Program{Dependencies: []string{"API=$TEST_API"}}).dependencies(); err == nil || !strings.Contains(err.Error(), "write only API") {
		t.Errorf("got %v for a variable in a URL", err)
	}
}

func TestPasswordPlaces(t *testing.T) {
	for _, c := range []struct{ inFile, inShell, url, want string }{
		{"PGPASSWORD", "OTHER", "postgres://app@h/d", "postgres://app:file@h/d"},
		{"MYSQL_PWD", "DB_PASSWORD", "jdbc:mysql://h/d?user=app", "jdbc:mysql://h/d?user=app&password=file"},
		{"REDISCLI_AUTH", "OTHER", "redis://h", "redis://:file@h"},
		{"PGPASSWORD", "DB_PASSWORD", "redis://h", "redis://:shell@h"},
		{"PGPASSWORD", "PGPASSWORD", "postgres://app@h/d", "postgres://app@h/d"},
	} {
		t.Run(c.want, func(t *testing.T) {
			t.Setenv(ClientVariable(c.url), "")
			t.Setenv(c.inShell, "shell")
			password, _ := passwordFrom(map[string]string{c.inFile: "file"}, "DB_URL", c.url)
			got := WithPassword(c.url, password)
			if got != c.want || !(dependency.Spec{URL: got}).HasURL(c.url) {
				t.Errorf("got %s", got)
			}
		})
	}
}
