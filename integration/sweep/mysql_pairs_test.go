//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestMySQLPairs sweeps the wrong and right programs on MariaDB or MySQL, and expects the same as on PostgreSQL.
func TestMySQLPairs(t *testing.T) {
	t.Parallel()
	server := servertest.StartMySQL(t)
	const quick = true // its quick cases also run in the end-to-end tier
	for _, c := range []struct {
		name  string
		test  func(*testing.T, sqlServer)
		quick bool
	}{
		{"DependencyPairs", testDependencyPairs, quick},
		{"DependencyHandlers", testDependencyHandlers, !quick},
		{"DependencyDeadlock", testDependencyDeadlock, !quick},
		{"DependencyOutage", testDependencyOutage, !quick},
		{"DependencyBaseline", testDependencyBaseline, !quick},
		{"DependencyRetryTopic", testDependencyRetryTopic, !quick},
		{"DependencyDropsTable", testDependencyDropsTable, !quick},
		{"ApplicationBugs", testApplicationBugs, !quick},
		{"ApplicationBugsOfTwoRequests", testApplicationBugsOfTwoRequests, !quick},
		{"ApplicationThatCancels", testApplicationThatCancels, !quick},
		{"ApplicationAtBadEvent", testApplicationAtBadEvent, !quick},
		{"ApplicationWithCounter", testApplicationWithCounter, !quick},
		{"ApplicationPromises", testApplicationPromises, !quick},
		{"ApplicationThatIsBroken", testApplicationThatIsBroken, !quick},
		{"ApplicationWithKeyInBody", testApplicationWithKeyInBody, !quick},
		{"ApplicationWithOperations", testApplicationWithOperations, !quick},
		{"ApplicationWithBackground", testApplicationWithBackground, !quick},
		{"ApplicationWithLeases", testApplicationWithLeases, !quick},
		{"ApplicationWithClaims", testApplicationWithClaims, !quick},
		{"RightApplications", testRightApplications, !quick},
		{"RightApplicationsWithTwoRequests", testRightApplicationsWithTwoRequests, !quick},
		{"RightApplicationWithKeyInBody", testRightApplicationWithKeyInBody, !quick},
		{"RightApplicationWithOperations", testRightApplicationWithOperations, !quick},
	} {
		t.Run(c.name, func(t *testing.T) {
			if !c.quick {
				tier.Need(t, tier.Weekly)
			}
			c.test(t, server)
		})
	}
	wantNoCopies(t, server)
}
