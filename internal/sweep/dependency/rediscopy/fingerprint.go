package rediscopy

import (
	"context"
	"fmt"
	"hash/fnv"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/text"
)

// minTimeLeft is how long before its expiry a key must be gone to count as a change. With less, it may be a lock that another client has released.
const minTimeLeft = time.Hour

// A Fingerprinter takes the fingerprints of one server, one at a time.
type Fingerprinter struct {
	Address address.Address

	firstExpiries map[keyID]time.Time // nil before the first fingerprint
}

type keyID struct{ group, name string }

// Take returns a text for each group of keys, which differs after a write. A key that expires counts only if the first call has seen it
// and it is gone early, because another client may fill a cache or renew a heartbeat at any time.
func (f *Fingerprinter) Take(ctx context.Context) (map[string]string, error) {
	c, err := dial(ctx, net.JoinHostPort(f.Address.HostPort()), MaxBytes)
	if err != nil {
		return nil, err
	}
	defer c.close()
	var now Original
	if err := now.logIn(c, f.Address); err != nil {
		return nil, err
	}
	if err := now.readKeys(c); err != nil {
		return nil, err
	}
	hashes, number := map[string][]uint64{}, ""
	expiries := map[keyID]time.Time{}
	for _, command := range now.content {
		if command[0] == "SELECT" {
			number = command[1]
			continue
		}
		key, ttl, dump := command[1], command[2], command[3]
		group := groupOf(key) + " in database " + number
		if millis, _ := strconv.ParseInt(ttl, 10, 64); millis > 0 {
			expiries[keyID{group, key}] = time.UnixMilli(time.Now().UnixMilli() + millis)
		} else {
			hashes[group] = append(hashes[group], hashOf(key, dump))
		}
	}
	if f.firstExpiries == nil {
		f.firstExpiries = expiries
	}
	all := make(map[string]string, len(hashes))
	for group, list := range hashes {
		slices.Sort(list)
		all[group] = fmt.Sprint(slices.Compact(list)) // SCAN may return a key twice
	}
	for key, expiry := range f.firstExpiries {
		if _, exists := expiries[key]; !exists && time.Until(expiry) > minTimeLeft {
			all[key.group] = "a key is gone"
		}
	}
	return all, nil
}

var firstWord = text.Regexp(`^[A-Za-z_-]{1,20}(?::|$)`)

// groupOf names only the first word of a key, because the rest may be a token or an email address.
func groupOf(key string) string {
	switch word := firstWord().FindString(key); word {
	case "":
		return "keys"
	case key:
		return fmt.Sprintf("key %q", key)
	default:
		return fmt.Sprintf("keys %q", word+"*")
	}
}

// These are from the format of DUMP, which begins with a type and ends with a checksum.
const largeSet, largeHash, checksumSize = 2, 4, 8

func hashOf(key, dump string) uint64 {
	value := []byte(dump)
	// Even a read may reorder the members of these, because it moves some to a hash table of another size.
	if len(value) > checksumSize && (value[0] == largeSet || value[0] == largeHash) {
		value = value[:len(value)-checksumSize]
		slices.Sort(value)
	}
	h := fnv.New64a()
	h.Write([]byte(key))
	h.Write(value)
	return h.Sum64()
}
