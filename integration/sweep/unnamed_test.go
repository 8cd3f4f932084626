//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// wantQuestion fails unless a sweep asks only about some unnamed outputs, and its findings have the data.
func wantQuestion(t *testing.T, r result.Result, want result.Question, names ...string) {
	t.Helper()
	var findings strings.Builder
	for _, f := range r.Findings {
		findings.WriteString(f.Text + "\n" + f.Because + "\n")
	}
	q := r.Question
	if q == nil || !slices.Equal(q.IfRight(), want.IfRight()) || !slices.Equal(q.IfBug(), want.IfBug()) {
		t.Errorf("the sweep is %s with the error %q; the question is %+v, want %+v\n%s", r.State(), r.Error, q, want, &findings)
	}
	if !data(names).in(findings.String()) {
		t.Errorf("the findings lack some of %q:\n%s", names, &findings)
	}
}

func aboutRoutes(routes ...string) result.Question {
	return result.Question{Ignore: routes, Calls: routes}
}

func TestDependencyRoutes(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const score, charges, api = "POST /risk/score", "POST /charges", "--dependency=PAYMENTS_URL=stub"
	sweep := func(t *testing.T, bug string, flags ...string) result.Result {
		command := service(t, "checkout", bug)
		t.Parallel()
		return sweepCommand(t, nil, append(flags, api, "--input=orders="+ordersFile(t), withTables(t, "schema.sql"), "--only=PAYMENTS_URL/after/kill/3"), command)
	}
	aboutScore := result.Question{Ignore: []string{score}, Calls: []string{score, charges}} // --calls must not leave the charges out
	t.Run("a repeated query, and a charge with a key", func(t *testing.T) {
		r := sweep(t, "")
		wantQuestion(t, r, aboutScore, "value.customer", "cem")
		if !slices.Equal(r.WithoutID, []string{"(calls) POST /metrics"}) {
			t.Errorf("the routes without an id are %q", r.WithoutID)
		}
	})
	t.Run("the answer about the query lets no doubled charge pass", func(t *testing.T) {
		wantQuestion(t, sweep(t, "no-key", "--ignore="+score), aboutRoutes(charges), "o-02")
	})
	t.Run("the answer that it is a query", func(t *testing.T) {
		wantWholePass(t, sweep(t, "", "--ignore="+score, "--calls-key=X-Request-Id"))
	})
	t.Run("the answer that it is a bug", func(t *testing.T) {
		wantFinding(t, sweep(t, "no-key", "--calls="+charges), problem{outcome: cell.Duplicated, name: "o-02"})
	})
	t.Run("with --effects only --calls names routes", func(t *testing.T) {
		r := sweep(t, "no-key", `--effects=psql -At "$DATABASE_URL" -c "SELECT order_id FROM ledger"`)
		if wantWholePass(t, r); slices.ContainsFunc(r.Compared, func(s compare.Sink) bool { return strings.Contains(s.Name, "POST") }) {
			t.Errorf("the sweep has compared %+v", r.Compared)
		}
	})
	t.Run("calls are the only outputs", func(t *testing.T) {
		command := service(t, "payments", "no-key")
		t.Parallel()
		withoutIgnore := result.Question{Values: []string{"cut=unproven:" + charges}} // that would leave nothing to compare
		wantQuestion(t, sweepCommand(t, nil, []string{api, "--input=orders=" + ordersFile(t), "--only=PAYMENTS_URL/after/cut/1"}, command), withoutIgnore, "o-02")
	})

	sweepRequests := func(t *testing.T, bug string, flags ...string) result.Result {
		command := service(t, "api-checkout", bug)
		t.Parallel()
		return sweepCommand(t, nil, append(flags, api, "--requests=../testdata/orders.http", "--env=PORT={port:web}", withTables(t, "api.sql")), command)
	}
	t.Run("a failed request has made only a query", func(t *testing.T) {
		wantQuestion(t, sweepRequests(t, "", "--only=PAYMENTS_URL/after/kill/POST-orders.post-risk-score"), aboutScore)
	})
	t.Run("an application charges twice", func(t *testing.T) {
		wantQuestion(t, sweepRequests(t, "no-key", "--only=PAYMENTS_URL/after/cut", "--ignore="+score), aboutRoutes(charges))
	})
}
