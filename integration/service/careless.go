package main

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs commit after their work, and are wrong all the same.
//
//	no-acks    sends each invoice with acks=0
//	recreates  drops and creates its table parcels at each start
//	rewrites   reads the file DIR/ledger when it starts, and writes it whole for each order
func init() {
	designs["no-acks"], designs["recreates"], designs["rewrites"] = noAcks, recreates, rewrites
}

func eachOrder(work func(*kgo.Client, order), more ...kgo.Opt) {
	client := newClient(consumerOptions(), append(more, kgo.DisableAutoCommit())...)
	for {
		for r := range client.PollFetches(ctx).RecordsAll() {
			work(client, orderOf(r))
			check(client.CommitRecords(ctx, r))
		}
	}
}

func noAcks() {
	eachOrder(func(client *kgo.Client, o order) {
		check(client.ProduceSync(ctx, invoice(o.ID)).FirstErr())
	}, kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite())
}

func recreates() {
	database = open("DATABASE_URL")
	check(statement{"DROP TABLE IF EXISTS parcels"}.run())
	check(statement{"CREATE TABLE parcels (id varchar(20) PRIMARY KEY)"}.run())
	eachOrder(func(_ *kgo.Client, o order) {
		check(statement{"INSERT INTO parcels VALUES ($1) ON CONFLICT DO NOTHING", o.ID}.run())
	})
}

func rewrites() {
	known := map[string]bool{}
	for _, id := range readLines("ledger") {
		known[id] = true
	}
	eachOrder(func(_ *kgo.Client, o order) {
		time.Sleep(slowWork)
		known[o.ID] = true
		var lines strings.Builder
		for id := range known {
			lines.WriteString(id + "\n")
		}
		temp := filepath.Join(dir, "new-"+os.Getenv("FENCEPOST_INSTANCE"))
		check(os.WriteFile(temp, []byte(lines.String()), 0o600))
		check(os.Rename(temp, filepath.Join(dir, "ledger")))
	})
}
