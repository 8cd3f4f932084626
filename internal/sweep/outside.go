package sweep

import (
	"context"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// outside returns what the runs have done, or have tried to do, outside the clones of their databases. It also looks after an interruption.
func (s *session) outside(ctx context.Context) (notes []string) {
	for _, server := range s.spec.Servers {
		notes = append(notes, server.Outside(context.WithoutCancel(ctx))...)
	}
	return notes
}

// reportOutside adds those notes to a result, and to the error of the sweep. A rejected statement or a role that stays is often its cause.
func (s *session) reportOutside(ctx context.Context, r *result.Result, err error) error {
	for _, sentence := range s.outside(ctx) {
		r.AddNotes(s.options.policy(s.spec, nil), note.Note{Name: note.Outside, Text: sentence})
		if err != nil {
			err = s.unlessNoticed(err, sentence, fmt.Errorf("%w\n%s", err, sentence))
		}
	}
	return err
}
