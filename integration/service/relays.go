package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

func init() { designs["relays"] = relays }

// relays sends the open rows of the file DIR/outbox at each full second. Only the instance that has created DIR/leader does that.
func relays() {
	client := newClient(producerOptions())
	check(client.Ping(ctx))
	for {
		time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
		if bug != "no-leader" && !isLeader() {
			continue
		}
		sent := readLines("sent")
		for _, id := range readLines("outbox") {
			if !slices.Contains(sent, id) {
				time.Sleep(slowWork)
				check(client.ProduceSync(ctx, invoice(id)).FirstErr())
				appendLines("sent", id)
			}
		}
	}
}

func isLeader() bool {
	link, self := filepath.Join(dir, "leader"), os.Getenv("FENCEPOST_INSTANCE")
	if err := os.Symlink(self, link); !errors.Is(err, fs.ErrExist) {
		check(err)
	}
	leader, err := os.Readlink(link)
	check(err)
	return leader == self
}
