package main

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"sync"
)

// The design api-cancels is right. It has no database, and sends one event for an order and one for its first cancellation.
func init() { designs["api-cancels"] = apiCancels }

func apiCancels() {
	routeOrders(http.StatusCreated, func(_ *http.Request, o newOrder) (any, error) {
		id := rand.Text()
		value := fmt.Sprintf(`{"type": "created", "id": %q, "ref": %q, "cents": %d}`, id, o.Ref, o.Cents)
		return map[string]string{"id": id}, send(event{Topic: name("orders"), Key: id, Value: value})
	})
	var mu sync.Mutex
	isCancelled := map[string]bool{}
	route("POST /orders/{id}/cancel", http.StatusOK, func(r *http.Request) (any, error) {
		mu.Lock()
		defer mu.Unlock()
		id := r.PathValue("id")
		if isCancelled[id] {
			return nil, errConflict
		}
		err := send(event{Topic: name("orders"), Key: id, Value: fmt.Sprintf(`{"type": "cancelled", "id": %q}`, id)})
		isCancelled[id] = err == nil
		return "cancelled", err
	})
	serve()
}
