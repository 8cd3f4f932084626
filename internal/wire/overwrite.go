package wire

import "sync/atomic"

// OverwriteRequests is for tests. It makes all servers of the process overwrite the memory of each request once its response is
// encoded. A handler that has kept a slice of the request then fails at once, and not only when a later request is long enough.
var OverwriteRequests atomic.Bool

// overwritten is not 0, because zeros are valid in many fields.
const overwritten = 0xa5

// overwrite fills the frame if OverwriteRequests is set. A detached buffer belongs to the log, and stays as it is.
func (b *frameBuffer) overwrite() {
	if !OverwriteRequests.Load() {
		return
	}
	for i := range b.frame {
		b.frame[i] = overwritten
	}
}
