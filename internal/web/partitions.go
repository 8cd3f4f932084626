package web

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/fencepostmq/fencepost/internal/readback"
)

// coordinatorTimeout is how long GET /topics/{topic}/partitions waits for the ids of open transactions.
const coordinatorTimeout = 2 * time.Second

// PartitionOffsets is a partition in the response of GET /topics/{topic}/partitions.
type PartitionOffsets struct {
	Partition int32 `json:"partition"`
	readback.Offsets
	Open []OpenTransaction `json:"open_transactions"`
}

// An OpenTransaction has records in a partition. It has an id and an age if its coordinator reports it.
type OpenTransaction struct {
	readback.OpenTxn
	ID        string `json:"transactional_id,omitempty"`
	AgeMillis *int64 `json:"age_ms,omitempty"`
}

func (s *Server) listPartitions(w http.ResponseWriter, r *http.Request) error {
	ctx := r.Context()
	log := s.o.Journal.ReadBack(r.PathValue("topic"), false)
	numbers, err := s.partitionsToRead(ctx, log, -1)
	if err != nil {
		return err
	}
	reported := sync.OnceValue(func() []admin.Transaction { return s.reportedTransactions(ctx) })
	all := []PartitionOffsets{}
	for _, n := range slices.Sorted(slices.Values(numbers)) {
		p := PartitionOffsets{Partition: n, Open: []OpenTransaction{}}
		if p.Offsets, err = log.Offsets(ctx, n); err != nil {
			return &Error{Status: http.StatusInternalServerError, Message: err.Error()}
		}
		if p.Stable < p.End {
			for _, t := range log.OpenTxns(ctx, n) {
				p.Open = append(p.Open, s.describeOpen(t, reported()))
			}
		}
		all = append(all, p)
	}
	return writeJSON(w, http.StatusOK, all)
}

// reportedTransactions returns the open transactions that the coordinators know. It ignores an error, because the
// offsets explain a waiting consumer also while a coordinator is down.
func (s *Server) reportedTransactions(ctx context.Context) []admin.Transaction {
	ctx, cancel := context.WithTimeout(ctx, coordinatorTimeout)
	defer cancel()
	all, _ := s.o.Clients.Transactions(ctx)
	return all
}

func (s *Server) describeOpen(t readback.OpenTxn, reported []admin.Transaction) OpenTransaction {
	t.ProducerID = s.o.Journal.ProducerTag.Short(t.ProducerID)
	for _, known := range reported {
		if known.ProducerID == t.ProducerID {
			age := max(0, time.Since(known.Started).Milliseconds()) // a real cluster has its own clock
			return OpenTransaction{t, known.ID, &age}
		}
	}
	return OpenTransaction{OpenTxn: t}
}
