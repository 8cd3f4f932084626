package sweep

import (
	"errors"
	"fmt"
	"testing"
)

func TestErrorRepeatsNoNote(t *testing.T) {
	s := &session{options: Options{Progress: func(Progress) {}}}
	s.notice("first")
	s.notice("third")
	err := errors.New("exit code 1")
	for _, sentence := range []string{"first", "second", "third"} {
		err = s.unlessNoticed(err, sentence, fmt.Errorf("%w\n%s", err, sentence))
	}
	if err.Error() != "exit code 1\nsecond" || wholeText(err) != "third\nfirst\nexit code 1\nsecond" {
		t.Errorf("the error is %q, and that of a report %q", err, wholeText(err))
	}
}
