package services

import (
	"encoding/json"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"strings"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// A style has the choices that make a program neither correct nor wrong, so they should not change the result of its sweep.
//
// The model and its ledgers use the model's own names. A style translates them where the sweep can see them. The zero value translates nothing.
type style struct {
	Names    uint64 // chooses each name
	Nonsense bool   // otherwise the names are English
	Least    int    // of the amounts

	Audit    bool // a failure adds a row with a level and the order's id to a table
	Metrics  metrics
	Attempts bool // rows and records count the attempts to write them

	Ties uint64 // chooses the order of simultaneous events, see turns. That may change a result, as it does on a real machine
}

// metrics is what a failure adds to a topic of metrics. Without it, there is no such topic.
type metrics string

const (
	countsFailure metrics = "count"
	namesFailure  metrics = "id"
)

// maxAmount is the limit of an order's amount, if there are at most maxOrders.
const (
	maxAmount = 1e13
	maxOrders = 15
)

// styleOf gives nonsense names to half of the even seeds, and to half of the odd ones. Each number of digits in an amount is about as likely.
func styleOf(seed uint64) style {
	r := rand.New(rand.NewPCG(seed, 2))
	return style{
		Names: 1 + r.Uint64N(1e6), Nonsense: seed/2%2 == 1, Least: int(math.Pow(maxAmount/2, r.Float64())),
		Audit: r.IntN(3) == 0, Metrics: simtest.OneOf(r, "", "", "", "", "", countsFailure, namesFailure), Attempts: r.IntN(3) == 0,
		Ties: r.Uint64N(1e6),
	}
}

// amount returns the amount of the nth order, from 1. Each is greater than the one before.
func (s style) amount(n int) int {
	if s.Least == 0 {
		return 100*n + 7
	}
	step := max(1, s.Least/maxOrders)
	return s.Least + (n-1)*step + rand.New(rand.NewPCG(s.Names, uint64(n))).IntN(step)
}

// synonyms has the English names that a style may choose in place of the model's own. Some suggest what a thing is for, and some suggest
// something else, as duration_minutes does for an amount.
var synonyms = map[string][]string{
	"topic " + ordersTopic:    {"order-events", "shop.purchases.v1", "usage", "refund-requests"},
	"topic " + customersTopic: {"accounts", "crm.people"},
	"topic " + invoicesTopic:  {"billing.statements", "charges-due", "failure-fees"},
	"topic " + deadTopic:      {"orders-dlq", "dead-letters", "orders.parked", "quarantine", "needs-review"},
	"topic " + retryTopic:     {"orders-again", "orders.dlq", "second-chance"},
	"topic " + metricsTopic:   {"telemetry", "app.errors", "alerts"},

	"ledger":       {"invoice_lines", "postings", "error_corrections"},
	"dead_letters": {"dlq", "failed_messages", "unreadable", "review_queue"},
	"rates":        {"prices", "tariffs"},
	"audit":        {"audit_log", "error_log", "incidents", "history"},
	"orders":       {"purchases", "rentals", "claims"},
	"payments":     {"receipts", "settlements"},
	"stock":        {"inventory", "shelves"},
	"keys":         {"idempotency_keys", "requests_seen"},
	"outbox":       {"pending_events", "messages", "publications"},
	"sessions":     {"logins", "visits"},
	"bookings":     {"entries", "reservations", "parked_cars"},
	"balances":     {"wallets", "quotas", "totals"},
	"inbox":        {"processed_events", "seen"},

	"id":           {"uid", "number"},
	"order_id":     {"source_id", "purchase"},
	"ref":          {"reference", "code"},
	"type":         {"event_type", "action", "variant", "flow"},
	"customer":     {"account", "owner"},
	"items":        {"lines", "positions", "parts"},
	"cents":        {"amount", "total", "quota_bytes", "duration_minutes", "carbon_offset"},
	"units":        {"quantity", "on_hand"},
	"status":       {"state", "phase"},
	"paid":         {"settled", "is_paid"},
	"at":           {"time", "occurred"},
	"created_at":   {"created", "since"},
	"payload":      {"body", "event"},
	"sent":         {"published", "done"},
	"sent_at":      {"published_at", "finished"},
	"locked_until": {"lease", "not_before"},
	"attempts":     {"retry_count", "tries", "send_count", "deliveries"},
	"last_error":   {"error_message", "last_problem", "reason"},
	"level":        {"severity", "kind"},
	"error":        {"errors", "problem"},
	"write_errors": {"retries", "slow_path"},
	"ok":           {"success", "accepted"},

	statusNew:       {"NEW", "open", "RECEIVED"},
	statusConfirmed: {"DONE", "complete", "REFUNDABLE"},
	statusBooked:    {"POSTED", "final"},
	statusGivenUp:   {"CANCELLED", "rejected", "VOID", "ABANDONED", "needs_review"},
	auditLevel:      {"WARN", "write_failed", "RETRYING", "notice"},
}

// The statuses of an order, and the level of an audit row.
const (
	statusNew       = "PENDING"
	statusConfirmed = "CONFIRMED"
	statusBooked    = "BOOKED"
	statusGivenUp   = "FAILED"
	auditLevel      = "ERROR"
)

// word translates the name of a table, a column or a member, or a status.
func (s style) word(own string) string { return s.choose(own, own) }

func (s style) topic(own string) string { return s.choose("topic "+own, own) }

func (s style) choose(key, own string) string {
	if s.Names == 0 {
		return own
	}
	r := rand.New(rand.NewPCG(s.Names, uint64(crc32.ChecksumIEEE([]byte(key)))))
	if !s.Nonsense {
		return simtest.OneOf(r, append([]string{own}, synonyms[key]...)...)
	}
	const consonants, vowels, syllables = "bdfgklmnprstvz", "aeiou", 4
	var name []byte
	for range syllables {
		name = append(name, consonants[r.IntN(len(consonants))], vowels[r.IntN(len(vowels))])
	}
	if own == strings.ToUpper(own) {
		return strings.ToUpper(string(name))
	}
	return string(name)
}

// statement translates the tables of a statement such as POST /insert/orders/stock.
func (s style) statement(own string) string {
	parts := strings.Split(own, "/")
	for i := 2; i < len(parts); i++ {
		if parts[i] != "set" {
			parts[i] = s.word(parts[i])
		}
	}
	return strings.Join(parts, "/")
}

// members has the names in the JSON of records, requests and responses.
var members = []string{"id", "ref", "customer", "cents", "test", "type", "at", "attempts", "ok", "error", "items"}

// rename translates the members of a text in JSON, or translates them back.
func (s style) rename(text string, back bool) string {
	for _, own := range members {
		from, to := own, s.word(own)
		if back {
			from, to = to, from
		}
		text = strings.ReplaceAll(text, `"`+from+`":`, `"`+to+`":`)
	}
	return text
}

func (s style) encode(value any) []byte {
	data, _ := json.Marshal(value)
	return []byte(s.rename(string(data), false))
}

func (s style) decode(data []byte, value any) error {
	return json.Unmarshal([]byte(s.rename(string(data), true)), value)
}

// A meter sends metrics with a producer of its own, and waits for none.
type meter struct{ *producer }

func (c *client) newMeter() meter {
	if c.world.Metrics == "" {
		return meter{}
	}
	return meter{c.newProducer(nil)}
}

func (m meter) countFailure(id string) {
	if m.producer == nil {
		return
	}
	metric := map[string]any{"metric": m.world.word("write_errors"), "value": 1}
	if m.world.Metrics == namesFailure {
		metric["ref"] = id
	}
	m.spawn(func() { m.produce(metricsTopic, m.world.encode(metric)) })
}
