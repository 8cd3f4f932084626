package share

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/saved"
)

// A record whose last delivery ends without an acknowledgement is archived, so the start offset moves.
func TestSavesArchivedRecord(t *testing.T) {
	m := Member{Group: "g", ID: "1"}
	for name, end := range map[string]func(*Store){
		"the session ends": func(s *Store) { s.Close(m) },
		"the lock ends":    func(*Store) { <-time.After(time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, key, savedStart := New(), Key{}, int64(NoOffset)
				s.OnChange(func(c *saved.Share) { savedStart = c.Start })
				s.Add("g", key)
				s.Open(t.Context(), m)
				s.Update(m, []Key{key}, nil)
				s.Acquire(&Fetch{Member: m, Settings: Settings{LockDuration: time.Second, DeliveryLimit: 1, MaxLocks: 10}, Records: 1, Bytes: 1}, key, batches{{Raw: []byte{0}}})
				end(s)
				if start, _ := s.Progress("g", key); start != 1 || savedStart != 1 {
					t.Errorf("the start offset is %d, and %d is saved", start, savedStart)
				}
			})
		})
	}
}
