package naming

import (
	"slices"
	"strings"
	"testing"
)

func TestNames(t *testing.T) {
	lists := map[string]func(string) bool{
		"dead-letters": IsForDeadLetters, "failures": IsForFailures, "framework": IsFrameworkTopic, "changelog": IsStreamsChangelog, "empty": MayStayEmpty,
		"bookkeeping": IsBookkeeping, "id": IsID, "type": IsType, "selector": IsSelector,
		"status": func(name string) bool { return FailureWords(name) != nil },
	}
	for _, c := range []struct{ names, lists string }{
		{"orders, paid, shop, countries, adlt, offset.cents, disconnect-log, changelog, PENDING", ""},
		{"orders.DLT, dlq_orders", "dead-letters failures empty"},
		{"orders-dead-letter, deadletters", "dead-letters failures empty status"},
		{"orders.failed, failed_jobs, errors, app.failures", "failures empty status"},
		{"orders.parked, poison", "failures empty"},
		{"last_error", "failures empty bookkeeping status"},
		{"orders-retry-0, meta.retryCount", "empty bookkeeping"},
		{"app-totals-changelog", "framework changelog empty"},
		{"app-repartition, changelog__app, repartition__app, connect-offsets, mm2-configs, app-__assignor-__leader, _schemas", "framework empty"},
		{"attempts, kafka_offset, value.durationMs", "bookkeeping"},
		{"id, order_id, orderId, UUID", "id"},
		{"type, eventName, payload.op", "type"},
		{"payment_method, status, header tenant", "selector"},
		{"orders.cancelled, ROLLED_BACK, TimedOut, DECLINED", "status"},
	} {
		for name := range strings.SplitSeq(c.names, ", ") {
			for list, has := range lists {
				if want := slices.Contains(strings.Fields(c.lists), list); has(name) != want {
					t.Errorf("%q in the list %s: got %t, want %t", name, list, !want, want)
				}
			}
		}
	}
}
