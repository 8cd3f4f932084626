package manual_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/fencepostmq/fencepost/internal/manual"
)

func TestRead(t *testing.T) {
	const code = "```sh\n# not a heading\n\n\n<!-- XML -->\n[a](b.md)\n```\n"
	const clients = "<!-- generated -->\n\n# Clients\n\n## The `--flag` (v2)\n\n<!-- run by x -->\n" + code + "\n### Same\n\none\n\n## Same\n\ntwo\n"
	const flag = "## The `--flag` (v2)\n\n" + code + "\n### Same\n\none\n"
	const whole = "# Clients\n\n" + flag + "\n## Same\n\ntwo\n"
	const links = "[a](clients.md#same), [`b[0]`](#top), [clients.md](clients.md), `f[T](x)`, [c](../CHANGELOG.md#x), [d](https://example.com/e.md)\n"
	for _, lineEnd := range []string{"\n", "\r\n"} {
		m := manual.Manual{Files: fstest.MapFS{
			"docs/README.md":  {Data: []byte("- [Clients](clients.md)" + lineEnd)},
			"docs/clients.md": {Data: []byte(strings.ReplaceAll(clients, "\n", lineEnd))},
			"docs/links.md":   {Data: []byte(links)},
		}}
		for reference, want := range map[string]string{
			"":                      "- Clients (fencepost docs clients)\n",
			"readme":                "- Clients (fencepost docs clients)\n",
			"clients":               whole,
			"clients.md":            whole,
			"docs/clients.md":       whole,
			`.\docs\Clients.md`:     whole,
			"clients#clients":       whole,
			"clients#the---flag-v2": flag,
			"docs/clients.md#same":  "### Same\n\none\n",
			"clients#Same-1":        "## Same\n\ntwo\n",
			"links": "a (fencepost docs clients#same), `b[0]` (fencepost docs links#top), fencepost docs clients, `f[T](x)`, " +
				"c (https://github.com/fencepostmq/fencepost/blob/main/CHANGELOG.md#x), d (https://example.com/e.md)\n",

			"cleints":               `unknown page "cleints"; did you mean "clients"?`,
			"Flag":                  `unknown page "Flag"; did you mean clients#the---flag-v2?`,
			"same":                  `unknown page "same"; did you mean clients#same or clients#same-1?`,
			"heading":               `unknown page "heading": want README, clients or links`,
			"../go.mod":             `unknown page "../go.mod": want README, clients or links`,
			"clients#sane":          `page clients: unknown section "sane"; did you mean "same"?`,
			"clients#not-a-heading": `page clients: unknown section "not-a-heading": want clients, the---flag-v2, same or same-1`,
		} {
			got, err := m.Read(reference)
			if err != nil {
				got = err.Error()
			}
			if got != want {
				t.Errorf("Read(%q) with %q:\ngot  %q\nwant %q", reference, lineEnd, got, want)
			}
		}
	}
}
