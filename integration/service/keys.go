package main

import (
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These designs use the Redis of REDIS_URL.
func init() {
	designs["redis-balance"] = func() { handleOrders(addToBalance) }
	designs["redis-totals"] = func() { handleOrders(addToTotals) }
	for name, handle := range map[string]func(*kgo.Client, order) error{"redis-lease": leaseOrder, "redis-counter": countOrder} {
		designs[name] = func() {
			database = open("DATABASE_URL")
			if command := os.Getenv("FIRST_COMMAND"); command != "" {
				_, err := askRedis(command)
				check(err)
			}
			handleOrders(handle)
		}
	}
}

// addToBalance has only Redis. Without the bug "repeats", a script marks the order and adds its amount.
func addToBalance(_ *kgo.Client, o order) error {
	const script = `"if redis.call('set', KEYS[1], 1, 'NX', 'EX', 999) then redis.call('hincrby', KEYS[2], 'cents', ARGV[1]) end return 1"`
	command := fmt.Sprintf("EVAL %s 2 seen:%s account:%s %d", script, o.ID, o.Customer, o.Cents)
	if bug == "repeats" {
		command = fmt.Sprintf("HINCRBY %saccount:%s cents %d", os.Getenv("KEY_PREFIX"), o.Customer, o.Cents)
	}
	_, err := askRedis(command)
	return err
}

// addToTotals has no guard against repeats. Its hash has a total, and a text whose field is named after the order.
// With the bug "varies", it adds to a total that differs in each run.
func addToTotals(_ *kgo.Client, o order) error {
	if bug == "varies" {
		o.Cents += os.Getpid()
	}
	if _, err := askRedis(fmt.Sprintf("HSET totals:%s state:%s paid", o.Customer, o.ID)); err != nil {
		return err
	}
	_, err := askRedis(fmt.Sprintf("HINCRBY totals:%s cents %d", o.Customer, o.Cents))
	return err
}

// leaseOrder is right, and waits five minutes for the lease of a dead process.
func leaseOrder(_ *kgo.Client, o order) error {
	for ; ; <-time.After(100 * time.Millisecond) {
		if isMine, err := askRedis("SET lease:" + o.ID + " 1 NX EX 300"); err != nil {
			return err
		} else if isMine {
			break
		}
	}
	if err := once(o, addRow(o)); err != nil {
		return err
	}
	_, err := askRedis("DEL lease:" + o.ID)
	return err
}

// countOrder is right in its tables, and counts the deliveries in Redis.
func countOrder(_ *kgo.Client, o order) error {
	if _, err := askRedis("INCR deliveries:" + o.Customer); err != nil {
		return err
	}
	return once(o, addRow(o))
}
