package sweep

import (
	"fmt"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/text"
)

// obstacles collects the sentences of play.Setting.Obstacle from runs that may be at the same time.
type obstacles struct {
	mu        sync.Mutex
	sentences []string
}

func (o *obstacles) add(sentence string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.sentences = text.AppendNew(o.sentences, sentence)
}

// explain puts the sentences before an error, whose own hints are only guesses.
func (o *obstacles) explain(err error) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err == nil || o.sentences == nil {
		return err
	}
	return fmt.Errorf("%s\n%w", strings.Join(o.sentences, "\n"), err)
}
