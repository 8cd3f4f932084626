package cause

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

func TestEachMistakeHasAPhrase(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	constant := regexp.MustCompile(`\w+ +Mistake = "([^"]+)"`)
	mistakes := 0
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range constant.FindAllSubmatch(source, -1) {
			mistakes++
			if Mistake(m[1]).Phrase() == "" {
				t.Errorf("%s has no phrase in phrases.go", m[1])
			}
		}
	}
	if mistakes != len(phrases) {
		t.Errorf("%d mistakes have %d phrases", mistakes, len(phrases))
	}
}
