package sweep

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses between two partitions and one, for the topics to which the user has given no number.
//
// Two come first, because a single one hides every mistake about the others. But a correct program may count on the order within one.

const severalPartitions = 2

const againInOne = "running the program without faults again with one partition for each topic, because "

// A partitionChoice is the choice so far. A sweep that repeats its runs without faults keeps it.
type partitionChoice struct {
	count   int32 // see spec.Spec.Partitions
	isFinal bool
	whyOne  string // what was wrong with two partitions, if one is chosen

	two     *baseline.Baseline // see baseline.ChosenPartitions.Two
	varying string             // the sink about which the runs with two have disagreed, until baselineWithTwo has left it out

	// These say what any run without faults has shown.
	hasChosen, hasSetback atomic.Bool
}

// playWithoutFaults plays a run of a calibrator.
func (s *session) playWithoutFaults(ctx context.Context, run runner.Run) (*recording.Recording, error) {
	r, err := s.runner.Play(ctx, run)
	if r != nil && len(r.Chosen) > 0 {
		s.partitions.hasChosen.Store(true)
		if baseline.MayFailByPartitions(run.At.Spec, r, err != nil) {
			s.partitions.hasSetback.Store(true)
		}
	}
	return r, err
}

// mayBeDueToPartitions is false for the usual mistakes of a first command, so that their errors come without a second attempt.
func (s *session) mayBeDueToPartitions(err error) bool {
	if s.tuning.HasExtractedJar() && mayBeDueToExtraction(err) {
		return false // that is tried first
	}
	return mayBeDueToOrder(err) || s.partitions.hasSetback.Load()
}

// choosePartitions is calibrate. It plays the runs without faults again with one partition, if that may give a better result.
func (s *session) choosePartitions(ctx context.Context) (*baseline.Baseline, error) {
	feeding := s.feeding
	s.partitions.hasSetback.Store(false)
	two, errTwo := s.calibrate(ctx)
	if s.partitions.isFinal || !s.partitions.hasChosen.Load() || s.hasEnded(ctx) {
		return two, errTwo
	}
	switch {
	case errTwo != nil && !s.mayBeDueToPartitions(errTwo):
		return nil, errTwo
	case disagrees(errTwo):
		s.notice(againInOne + "its outputs vary with two")
	case errTwo != nil:
		s.notice(againInOne + "it fails with two")
	case two.Partitions.Misfit != "":
		s.notice(againInOne + two.Partitions.Misfit)
	case two.MayCompareMoreInOnePartition():
		s.notice(againInOne + "more may be compared then")
	default:
		s.partitions.isFinal = true
		return two, nil
	}

	s.head.close()
	feedingOfTwo := s.feeding
	s.partitions.count, s.feeding = 0, feeding
	one, err := s.calibrate(ctx)
	if err == nil {
		s.partitions.whyOne = whyOnePartition(two, errTwo, one)
	}
	if s.partitions.whyOne != "" {
		s.partitions.isFinal = true
		if errTwo == nil && two.Partitions.Misfit == "" && two.Program == spec.Service {
			s.partitions.two = two
		}
		s.partitions.varying, _ = baseline.VaryingSink(errTwo)
		return one, nil
	}

	s.head.close()
	s.partitions.count, s.feeding = severalPartitions, feedingOfTwo
	if _, isShared := errors.AsType[baseline.SharedStateError](err); isShared && disagrees(errTwo) {
		return nil, errTwo // the later runs may have found what the first ones have left
	}
	if errTwo != nil || s.hasEnded(ctx) {
		return nil, err // it has nothing to do with a choice of the sweep
	}
	s.partitions.isFinal = true
	return two, nil
}

// maxVarying is the number of outputs that baselineWithTwo leaves out. Each costs the runs without faults once more.
const maxVarying = 2

// baselineWithTwo returns baseline.ChosenPartitions.Two for the final baseline. If the runs with two partitions have disagreed about an output,
// it plays them again without that. A quick sweep has no time for this.
func (s *session) baselineWithTwo(one *baseline.Baseline) *baseline.Baseline {
	choice := &s.partitions
	if one.Program != spec.Service || s.options.Quick {
		return choice.two
	}
	program := *s.layout(s.feeding.order, severalPartitions)
	for choice.varying != "" && len(program.Ignore) < maxVarying && !s.hasEnded(s.ctx) {
		s.notice("running the program without faults again for the cells that need two partitions, and leaving out " + phrase.PlaceName(choice.varying))
		program.Ignore = append(slices.Clip(program.Ignore), phrase.IgnorePattern(phrase.UserName(choice.varying)))
		two, err := s.calibrateWith(s.ctx, new(program))
		if err == nil && two.Partitions.Misfit == "" {
			choice.two = two
		}
		choice.varying, _ = baseline.VaryingSink(err)
	}
	choice.varying = ""
	return choice.two
}

func (s *session) hasEnded(ctx context.Context) bool {
	return ctx.Err() != nil || s.runner.Fatal() != nil
}

// detailOfError matches the end of an error's first clause. The rest is for those who have to correct the error.
var detailOfError = text.Regexp(`[:;]\s|\n`)

// whyOnePartition returns why the baseline with one partition is better than the result with two, or "".
func whyOnePartition(two *baseline.Baseline, errTwo error, one *baseline.Baseline) string {
	if errTwo != nil {
		return "with two, " + detailOfError().Split(errTwo.Error(), 2)[0]
	}
	if two.Partitions.Misfit != "" {
		return two.Partitions.Misfit
	}
	return two.LossAgainst(one)
}

// untried says why the cells have not had several partitions.
func (c *partitionChoice) untried(b *baseline.Baseline) []trial.Untried {
	if c.two != nil {
		return trial.NotTried("several partitions, except in the cells that need them", c.whyOne, "--topic NAME:2")
	}
	if c.whyOne != "" {
		return trial.NotTried("several partitions", c.whyOne, "--topic NAME:2")
	}
	if b.Partitions.IsLopsided {
		return trial.NotTried("input in several partitions", "the keys or shared ids of its records put them all into one", "--input with other keys or ids")
	}
	return nil
}

const (
	harmOfSplit = "even without faults, the outputs differ if one partition of the input comes late"
	beginsAgain = harmOfSplit + ". So the cells so far do not count, and the sweep begins again with "
)

// A splitError ends a sweep that has to begin again with related records in one partition.
type splitError struct {
	isChosen bool // the number of partitions is the sweep's, and not the user's
}

func (splitError) Error() string { return harmOfSplit }

// avoidSplit changes the choice that has led to an error.
func (s *session) avoidSplit(e splitError) {
	if e.isChosen {
		s.notice(beginsAgain + "one partition for each topic")
		s.partitions.count, s.partitions.whyOne = 0, harmOfSplit
		return
	}
	s.notice(beginsAgain + "the records that share an id in one partition")
	s.feeding.order = groupedByID(s.spec.Input, s.feeding.order)
}
