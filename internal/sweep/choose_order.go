package sweep

import (
	"context"
	"errors"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

// This file chooses between feeding the input files side by side and in order.
//
// Side by side comes first, because some correct programs need it. A join in a window loses the results whose other side comes a file later.

// A feeding is the choice so far. A sweep that repeats its runs without faults keeps it.
type feeding struct {
	order   *spec.Order // nil for side by side
	isFinal bool        // only a disagreement changes it
	// dependsOnTopics says that the runs without faults agree only if one topic waits for another.
	dependsOnTopics bool
}

const (
	againInOrder = "running the program without faults again, and feeding each input file after it has handled the one before"
	againGrouped = "running the program without faults again, with the records that share an id in one partition"
)

// calibrateInOrder runs the program without faults. order is nil for side by side.
func (s *session) calibrateInOrder(ctx context.Context, order *spec.Order) (*baseline.Baseline, error) {
	return s.calibrateWith(ctx, s.layout(order, s.partitions.count))
}

// layout returns the program with an order of its input, and with a number for spec.Spec.Partitions.
func (s *session) layout(order *spec.Order, partitions int32) *spec.Spec {
	program := *s.spec
	program.Partitions = partitions
	if order == nil {
		return &program
	}
	return program.InOrder(*order)
}

// chooseOrder gets the result of the runs without faults, and plays them again if another order of the input may give a better one.
func (s *session) chooseOrder(ctx context.Context, b *baseline.Baseline, err error) (*baseline.Baseline, error) {
	switch {
	case mayBeDueToOrder(err):
		b, err = s.orderUntilAgreement(ctx, err)
	case err == nil && s.feeding.order == nil && !s.feeding.isFinal && b.MayCompareMoreInOrder():
		b, err = s.orderIfBetter(ctx, b)
	}
	if err != nil {
		return nil, err
	}
	s.feeding.isFinal = true
	if s.feeding.dependsOnTopics {
		b.Notes = append(b.Notes, note.OfTopicOrder(b.Spec.Input.Topics))
	}
	return b, nil
}

func disagrees(err error) bool {
	_, ok := errors.AsType[baseline.DisagreementError](err)
	return ok
}

// mayBeDueToOrder reports whether the runs without faults may have failed because a record came before one that it needs.
func mayBeDueToOrder(err error) bool {
	_, isStuck := errors.AsType[play.StuckError](err)
	return isStuck || disagrees(err)
}

// orderUntilAgreement keeps ever more of the input's order. err is the failure so far.
func (s *session) orderUntilAgreement(ctx context.Context, err error) (b *baseline.Baseline, _ error) {
	in, choice := s.spec.Input, s.feeding
	if choice.order == nil && len(in.Files) > 1 {
		s.notice(againInOrder)
		choice.order = fileByFile(in)
		disagreement := err
		b, err = s.calibrateInOrder(ctx, choice.order)
		if _, hasNoEffect := errors.AsType[baseline.NoEffectError](err); hasNoEffect {
			return nil, fmt.Errorf("%w\nif each file waits for the one before, the program has no effect: is the order of the files right? List the earlier events first", disagreement)
		}
		choice.dependsOnTopics = err == nil && len(in.Topics) > 1
	}
	if e, ok := errors.AsType[baseline.DisagreementError](err); ok && e.SplitsGroups {
		s.notice(againGrouped)
		choice.order = groupedByID(in, choice.order)
		b, err = s.calibrateInOrder(ctx, choice.order)
	}
	if err == nil {
		s.feeding = choice
	}
	return b, err
}

// fileByFile returns the order for a program whose runs without faults disagree if its files are fed side by side.
func fileByFile(in *spec.Input) *spec.Order {
	return &spec.Order{FirstHit: in.FirstIn(in.Topics[len(in.Topics)-1])}
}

// groupedByID returns an order that also keeps related records in one partition. order is nil for side by side.
func groupedByID(in *spec.Input, order *spec.Order) *spec.Order {
	var grouped spec.Order
	if order != nil {
		grouped = *order
	} else if len(in.Files) > 1 {
		grouped = *fileByFile(in)
	}
	grouped.GroupsByID = true
	return &grouped
}

// orderIfBetter returns the baseline with the files in order if that compares more than sideBySide.
func (s *session) orderIfBetter(ctx context.Context, sideBySide *baseline.Baseline) (*baseline.Baseline, error) {
	s.notice(againInOrder + ", because more may be compared then")
	order := sideBySide.OrderWithSameCells()
	inOrder, err := s.calibrateInOrder(ctx, order)
	if err != nil && (ctx.Err() != nil || s.runner.Fatal() != nil) {
		return nil, err
	}
	if err != nil || !inOrder.ComparesMoreThan(sideBySide) {
		s.head.close()
		return sideBySide, nil
	}
	s.feeding.order = order
	return inOrder, nil
}
