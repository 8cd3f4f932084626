package fault

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/google/go-cmp/cmp"
)

// golden compares a text with a file in testdata, or rewrites the file.
func golden(t *testing.T, file, got string) {
	t.Helper()
	if *savedtext.Update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(bytes.TrimSpace(want)), strings.TrimSpace(got)); diff != "" {
		t.Errorf("%s differs (-file +now); -update rewrites it:\n%s", file, diff)
	}
}

const rulesFile = "testdata/rules.txt"

// texts returns the rules of the golden file.
func texts(t testing.TB) []string {
	t.Helper()
	text, err := os.ReadFile(rulesFile)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for line := range strings.Lines(string(text)) {
		if text, ok := ruleOf(t, line); ok {
			all = append(all, text)
		}
	}
	return all
}

func ruleOf(t testing.TB, line string) (string, bool) {
	line = strings.TrimSuffix(line, "\n")
	if quoted, ok := strings.CutPrefix(line, ">q "); ok {
		text, err := strconv.Unquote(quoted)
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		return text, true
	}
	return strings.CutPrefix(line, "> ")
}

// parsed returns what the golden file has for a rule. It leaves out the list of served
// APIs, because that grows.
func parsed(s string) string {
	rule, err := Parse(s)
	if err != nil {
		return "! " + strings.ReplaceAll(err.Error(), text.JoinOr(apiNames()), "{served}") + "\n"
	}
	return fmt.Sprintf("= %s\n. %s\n", rule, rule.Describe())
}

func TestParse(t *testing.T) {
	text, err := os.ReadFile(rulesFile)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for line := range strings.Lines(string(text)) {
		if strings.ContainsAny(line[:1], "=.!") {
			continue
		}
		got.WriteString(line)
		if text, ok := ruleOf(t, line); ok {
			got.WriteString(parsed(text))
		}
	}
	golden(t, rulesFile, got.String())
}

func TestParseFields(t *testing.T) {
	got, err := Parse("delay 2s, error 6 after produce offset=7 topic=b,a* partition=4,1..2 client=web producer=-1 " +
		"attempt=1 sequence=5 times=all every=3 chance=5% name=x")
	if err != nil {
		t.Fatal(err)
	}
	want := Rule{
		Delay: 2e9, Action: Error, Code: 6, Phase: After, API: 0,
		Topic: []string{"a*", "b"}, Client: []string{"web"}, Partition: Ranges{{1, 2}, {4, 4}},
		Producer: Ranges{{-1, -1}}, Attempt: Ranges{{1, 1}}, Sequence: Ranges{{5, 5}}, Offset: Ranges{{7, 7}},
		Nth: 1, Every: 3, Times: All, Chance: 0.05, Name: "x",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestParseDefaults(t *testing.T) {
	got, err := Parse("drop before metadata")
	if err != nil {
		t.Fatal(err)
	}
	want := Rule{Action: Drop, Phase: Before, API: 3, Nth: 1, Every: 1, Times: 1, Chance: 1}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestSyntaxError(t *testing.T) {
	_, err := Parse("drop after produce client=äö topc=a")
	var got *SyntaxError
	if !errors.As(err, &got) {
		t.Fatalf("%T is not a *SyntaxError", err)
	}
	if word := got.Rule[got.Offset:][:len(got.Word)]; word != "topc" || got.Word != word {
		t.Errorf("points at %q, names %q", word, got.Word)
	}
	if got.Suggestion != "topic" || got.Problem != `unknown key "topc"` || !strings.Contains(got.Want, "topic") {
		t.Errorf("%+v", got)
	}
	if !strings.Contains(err.Error(), "column 30:") {
		t.Errorf("the column is not counted in characters: %v", err)
	}
}

func TestMaxRuleLength(t *testing.T) {
	longest := "drop after produce client=" + strings.Repeat("ä", (MaxRuleLength-26)/2)
	if _, err := Parse(longest); err != nil || len(longest) != MaxRuleLength {
		t.Errorf("%d bytes: %v", len(longest), err)
	}
	_, err := Parse(longest + "x")
	if want := "a rule of 4097 bytes"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
	if len(err.Error()) > 200 {
		t.Errorf("the error repeats %d bytes", len(err.Error()))
	}
}

func TestMaxRuleLengthCanonical(t *testing.T) {
	_, err := Parse("drop after produce client=" + strings.Repeat("\xd3", MaxRuleLength/4)) // each is escaped as four bytes
	if want := "the rule has 4124 bytes in its canonical form"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestUnmarshalText(t *testing.T) {
	var r Rule
	if err := r.UnmarshalText([]byte("drop  after  produce")); err != nil {
		t.Fatal(err)
	}
	if text, err := r.MarshalText(); err != nil || string(text) != "drop after produce" {
		t.Errorf("%q, %v", text, err)
	}
	before := r
	if err := r.UnmarshalText([]byte("drop")); err == nil || !cmp.Equal(r, before) {
		t.Errorf("an invalid rule gives %v and changes the rule to %v", err, r)
	}
}
