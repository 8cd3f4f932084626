package stage

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

func TestJarCommand(t *testing.T) {
	for line, want := range map[string]string{
		"java -jar a.jar": "java -jar NEW",
		"/opt/bin/java -Xmx1g -jar a.jar -jar a.jar":        "/opt/bin/java -Xmx1g -jar NEW -jar a.jar",
		"java --add-opens a/b=c -jar a.jar":                 "java --add-opens a/b=c -jar NEW",
		`PORT=0 exec java -jar a.jar --name="a  b" >"$LOG"`: `PORT=0 exec java -jar NEW --name="a  b" >"$LOG"`,
		"java Main -jar a.jar":                              "",
		"java @options -jar a.jar":                          "",
		"java -jar":                                         "",
		"A=b":                                               "",
		"docker run image java -jar a.jar":                  "",
		"cd api && java -jar a.jar":                         "",
		"java -jar target/*.jar":                            "",
		"java -Da=$B -jar a.jar":                            "",
	} {
		c, isPlain := parseJarCommand(process.Shell(line))
		if isPlain != (want != "") || isPlain && !slices.Equal(c.withFile("NEW"), process.Shell(want)) {
			t.Errorf("%s: got %+v and %v, want %q", line, c, isPlain, want)
		}
	}
	c, isPlain := parseJarCommand([]string{"java", "-Da=b c", "-jar", "my app.jar", "x"})
	if !isPlain || strings.Join(c.withFile("NEW"), "|") != "java|-Da=b c|-jar|NEW|x" {
		t.Errorf("arguments with spaces: got %+v and %v", c, isPlain)
	}
}
