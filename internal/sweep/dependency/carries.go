package dependency

import "github.com/fencepostmq/fencepost/internal/sweep/dependency/database"

// This file finds the input records that a call is about. The values themselves are not kept.

// maxCarried is the number of bytes of a call's values in which the words of the input are looked for.
const maxCarried = 1 << 20

// Carries has the input records whose words are in a call.
type Carries = database.Carries

func (r Run) carries(values ...[]byte) (c Carries) {
	if r.Carries == nil || len(values) == 0 {
		return c
	}
	left := maxCarried
	for i, v := range values {
		values[i] = v[:min(len(v), left)]
		left -= len(values[i])
	}
	c = r.Carries(values)
	c.OfInput = r.IsOfInput != nil && r.IsOfInput(values)
	return c
}
