package text

import "testing"

func TestCutEnd(t *testing.T) {
	for n, want := range map[int]string{0: "", 2: "lä", 4: "läng", 5: "läng"} {
		if got, isCut := CutEnd("läng", n); got != want || isCut != (n < 4) {
			t.Errorf("CutEnd with %d = %q, %v", n, got, isCut)
		}
	}
}

func TestCutMiddle(t *testing.T) {
	for s, want := range map[string]string{"abcdef": "abcdef", "abcdefg": "ab ... defg", "aä23456": "a ... 3456"} {
		if got := CutMiddle(s, 6); got != want {
			t.Errorf("CutMiddle(%q) = %q, want %q", s, got, want)
		}
	}
}
