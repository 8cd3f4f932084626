package confine

import (
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
)

// Guard returns the gate for a program outside a sweep. It has the rules of a Policy, and own are the addresses of its run.
// The channel gets each refused server or folder once, up to maxRefusals. tag is Command.Tag.
func Guard(tag string, own, mayConnect []string, files *workdir.Files) (*process.Gate, <-chan process.Destination, error) {
	policy := &Policy{MayConnect: mayConnect, RealData: new(realdata.Index)}
	refused := make(chan process.Destination, maxRefusals)
	var mu sync.Mutex
	seen := map[process.Destination]bool{}
	gate, err := process.OpenGate(tag, func(gate *process.Gate, to process.Destination) bool {
		to, d := decideByFiles(files, to)
		if d != refuse {
			return d == allow
		}
		if isHarmless(to, "", own) {
			return true
		}
		if d := policy.search(gate.Serves, to); d != refuse {
			return d == allow
		}
		mu.Lock()
		defer mu.Unlock()
		if key := keyOf(to); !seen[key] && len(seen) < maxRefusals {
			seen[key] = true
			key.File = to.File
			refused <- key
		}
		return false
	})
	return gate, refused, err
}
