package main

import (
	"encoding/json"
	"net/http"
	"sync"
)

// The design api-rpc has all its operations at POST /rpc, and their idempotency keys in the body. See saveWithKey and pay for its bugs.
func init() { designs["api-rpc"] = withDatabase(apiRPC) }

// An rpcCall is the body of POST /rpc.
type rpcCall struct {
	Method string
	Params struct {
		newOrder
		ID        json.Number
		RequestID string `json:"request_id"`
		Shipping  string
	}
}

func apiRPC() {
	go relayEvents()
	route("POST /rpc", http.StatusOK, func(r *http.Request) (any, error) {
		var c rpcCall
		if json.NewDecoder(r.Body).Decode(&c) != nil {
			return nil, errInvalid
		}
		switch c.Method {
		case "order":
			var id int64 // stays 0 for a repeated key
			err := saveWithKey(c.Params.RequestID, insertOrder(c.Params.newOrder, &id))
			if bug == "express-always-succeeds" && c.Params.Shipping == "express" {
				err = nil
			}
			return map[string]int64{"id": id}, err
		case "pay":
			return "paid", pay(c.Params.ID.String())
		}
		return nil, errInvalid
	})
	serve()
}

var keysInMemory sync.Map

// saveWithKey is saveOnce, unless it has the bug key-in-memory.
func saveWithKey(key string, c change) error {
	if bug != "key-in-memory" {
		return saveOnce(key, c)
	}
	if _, isRepeated := keysInMemory.Load(key); isRepeated {
		return nil
	}
	err := save(c)
	if err == nil {
		keysInMemory.Store(key, true)
	}
	return err
}

// pay marks an order as paid, and books its amount. With the bug pays-in-parts it has no transaction for the two.
func pay(id string) error {
	mark := statement{"UPDATE orders SET paid = true WHERE id::text = $1", id}
	book := statement{"INSERT INTO ledger (order_id, cents) SELECT ref, cents FROM orders WHERE id::text = $1", id}
	if bug == "pays-in-parts" {
		return oneByOne(mark, book)
	}
	if isMySQL {
		return transact(mark, book)
	}
	return statement{"WITH paid AS (UPDATE orders SET paid = true WHERE id::text = $1 RETURNING ref, cents) INSERT INTO ledger (order_id, cents) SELECT * FROM paid", id}.run()
}
