package sweep

import (
	"context"
	"fmt"
	"slices"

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
// The result also names each database that has no clones.
func (s *session) reportOutside(ctx context.Context, r *result.Result, err error) error {
	add := func(name, text string) {
		r.Notes = append(r.Notes, note.Note{Name: name, Text: text, Forbidden: slices.Contains(s.options.Forbid, name)})
	}
	for _, server := range s.spec.Servers {
		for _, sentence := range server.NoCopy() {
			add(note.NoCopy, sentence)
		}
	}
	for _, sentence := range s.outside(ctx) {
		add(note.Outside, sentence)
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, sentence)
		}
	}
	return err
}
