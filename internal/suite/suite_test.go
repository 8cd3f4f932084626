package suite_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestLateFailureOfWorker(t *testing.T) {
	worker, main := suite.New(nil), suite.New(nil)
	for _, result := range []verdict.Result{verdict.ResultUndecided, verdict.ResultFailed, verdict.ResultUndecided} {
		for range 50 {
			worker.Fail(suite.Remark{Result: result})
		}
	}
	main.Include(worker.Part())
	if got := main.End(suite.Partial).Result; got != verdict.ResultFailed {
		t.Errorf("got %s, want the worst of all", got)
	}
}
