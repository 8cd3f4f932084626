package web

import (
	"cmp"
	"fmt"
	"net/http"

	"github.com/fencepostmq/fencepost/internal/readback"
)

// The number of records in a page.
const (
	defaultPageRecords = 20
	maxPageRecords     = 10_000
)

// A RecordPage is the response of GET /topics/{topic}/records. GET /records/{topic} has no states, because its response
// is also the format of input files.
type RecordPage struct {
	readback.Page
	TopicDeleted bool `json:"topic_deleted,omitempty"` // after the event that the request names
}

func (s *Server) recordPage(w http.ResponseWriter, r *http.Request) error {
	topic := r.PathValue("topic")
	q, err := s.parseRecordsQuery(r.URL.Query())
	if err != nil {
		return err
	}
	if q.offset < 0 {
		return badRequest(fmt.Sprintf("invalid offset %d", q.offset), "0 or more, or no offset for the last records", "")
	}
	if q.limit > maxPageRecords {
		return badRequest(fmt.Sprintf("invalid limit %d", q.limit), fmt.Sprintf("at most %d", maxPageRecords), "")
	}
	if q.event > 0 && s.o.Journal.DeletedAfter(topic, uint64(q.event)) {
		return writeJSON(w, http.StatusOK, RecordPage{Page: readback.Page{Records: []readback.PageRecord{}}, TopicDeleted: true})
	}
	log := s.o.Journal.ReadBack(topic, q.committed)
	if log.Partitions, err = s.partitionsToRead(r.Context(), log, q.partition); err != nil {
		return err
	}
	query := readback.PageQuery{
		From: int64(q.offset), Before: int64(q.before), Last: r.URL.Query().Get("offset") == "", Limit: cmp.Or(q.limit, defaultPageRecords),
	}
	if q.contains != "" {
		query.Matches = func(record readback.Record) bool {
			record = s.presented(topic, record, q.decode)
			return q.matches(&record)
		}
	}
	page, err := log.Page(r.Context(), query)
	if err != nil {
		return &Error{Status: http.StatusInternalServerError, Message: err.Error()}
	}
	page.Records = append([]readback.PageRecord{}, page.Records...)
	for i := range page.Records {
		page.Records[i].Record = s.presented(topic, page.Records[i].Record, q.decode)
	}
	return writeJSON(w, http.StatusOK, RecordPage{Page: page})
}
