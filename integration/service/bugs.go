package main

import (
	"fmt"
	"slices"
	"strings"
)

// knownBugs has each name that a design asks for. TestKnownBugs compares it with the source.
var knownBugs = strings.Fields(`
	acks-1 any-worker books-again books-in-parts buffers charges-a-fee checks-first checks-then-books checks-then-takes claims-without-time
	commits-at-shutdown commits-first commits-highest commits-its-offset continues counts-offsets deletes-at-shutdown deletes-the-ledger discards-offsets
	does-not-flush does-not-wait drops-batch drops-early-payment drops-early-status drops-later drops-next drops-overflow drops-poll drops-rejected exits exits-if-incomplete
	exits-if-rejected express-always-succeeds filters-and-commits-first forgets forgets-at-start forgets-audit forgets-late gives-up
	gives-up-late holds-commit ignores-body ignores-error ignores-errors in-memory keeps keeps-claims keeps-revoked key-after key-before
	key-in-memory latest lists-its-loads logs-errors logs-to-topic marks-first needs-an-order new-id-and-offsets-first new-key new-transactional-id no-flush no-group
	no-idempotence no-inbox no-key no-leader no-outbox no-rewind no-shutdown-hook no-topic none-but-slow not-idempotent offsets-outside one-port
	only-bad only-counts only-when-full output-outside overwrites own-keys pays-in-parts pool random-keys reads reads-aborted reads-by-id reads-on rejects-retries
	repeats repeats-all repeats-transaction resends resets-status retries-bad-record retries-commit retries-from-memory retries-later retries-without-amount
	sends-first sets-early-aside side-by-side skips-after-restart skips-failures skips-the-rest skips-without-token stale-lock stalls stays-broken stops-at-bad-event
	stores-first swallows-503 swallows-errors temporary-slot timers-in-memory transacts two-statements two-transactions varies waits-for-order writes-in-cells`)

// checkBugs returns an error for a misspelled bug, with which a test would run the correct program. Commas separate several bugs.
func checkBugs(list string) error {
	for name := range strings.SplitSeq(list, ",") {
		if name != "" && !slices.Contains(knownBugs, name) {
			return fmt.Errorf("unknown bug %q", name)
		}
	}
	return nil
}

// hasBug is for the designs that take several bugs.
func hasBug(name string) bool { return slices.Contains(strings.Split(bug, ","), name) }
