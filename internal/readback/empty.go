package readback

import "context"

// NeverWritten reports whether the topic exists, and no record was ever appended to it.
func (t *Topic) NeverWritten(ctx context.Context) bool {
	written := false
	err := t.eachPartition(ctx, func(_ int32, _, end int64) error {
		written = written || end > 0
		return nil
	})
	return err == nil && !written
}
