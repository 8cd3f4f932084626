package rediscopy

import (
	"context"
	"fmt"
	"hash/fnv"
	"net"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Fingerprint returns a text for each group of a server's keys, which differs after a write. It leaves out the keys that expire.
func Fingerprint(ctx context.Context, a address.Address) (map[string]string, error) {
	c, err := dial(ctx, net.JoinHostPort(a.HostPort()), MaxBytes)
	if err != nil {
		return nil, err
	}
	defer c.close()
	var now Original
	if err := now.logIn(c, a); err != nil {
		return nil, err
	}
	if err := now.readKeys(c); err != nil {
		return nil, err
	}
	hashes, number := map[string][]uint64{}, ""
	for _, command := range now.content {
		if command[0] == "SELECT" {
			number = command[1]
		} else if key, ttl, dump := command[1], command[2], command[3]; ttl == "0" {
			group := groupOf(key) + " in database " + number
			hashes[group] = append(hashes[group], hashOf(key, dump))
		}
	}
	all := make(map[string]string, len(hashes))
	for group, list := range hashes {
		slices.Sort(list)
		all[group] = fmt.Sprint(slices.Compact(list)) // SCAN may return a key twice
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
