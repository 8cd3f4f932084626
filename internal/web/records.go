package web

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/recordfile"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A recordsQuery has the parameters of GET /records/{topic} and GET /topics/{topic}/records.
type recordsQuery struct {
	committed bool
	decode    bool
	partition int    // -1 for all
	offset    int    // the first one; a negative one counts from the end
	limit     int    // the maximum number of records, 0 for all
	contains  string // text that the key, the value or a header has
	before    int    // the offset at which a page ends
	event     int    // the number of the event whose topic is meant, or 0
}

func (s *Server) parseRecordsQuery(values url.Values) (q recordsQuery, err error) {
	q.contains = values.Get("contains")
	if q.committed, err = parseBool(values, "committed"); err != nil {
		return q, err
	}
	if q.decode, err = parseBool(values, "decode"); err != nil {
		return q, err
	}
	if q.decode && s.o.Schemas == nil {
		return q, badRequest("there are no schemas to decode with", "a broker with --registry or --schema", "")
	}
	q.partition, q.before = -1, math.MaxInt
	for name, to := range map[string]*int{"partition": &q.partition, "offset": &q.offset, "before": &q.before, "limit": &q.limit, "event": &q.event} {
		text := values.Get(name)
		if text == "" {
			continue
		}
		if *to, err = strconv.Atoi(text); err != nil || name != "offset" && *to < 0 {
			return q, badRequest(fmt.Sprintf("invalid %s %q", name, text), "a number", "")
		}
	}
	return q, nil
}

func (q *recordsQuery) matches(r *readback.Record) bool {
	has := func(b []byte) bool { return bytes.Contains(b, []byte(q.contains)) }
	return has(r.Key) || has(r.Value) || slices.ContainsFunc(r.Headers, func(h readback.Header) bool { return has([]byte(h.Key)) || has(h.Value) })
}

// presented returns a record as a response has it.
func (s *Server) presented(topic string, r readback.Record, decode bool) readback.Record {
	if decode {
		r = s.o.Schemas.DecodeRecord(topic, r)
	}
	r.Timestamp = time.UnixMilli(min(max(r.Timestamp.UnixMilli(), firstTime), lastTime))
	return r
}

// errEnough ends the reading of a topic.
var errEnough = errors.New("the limit is reached")

// records writes the records of a topic as they are read, because there may be very many.
func (s *Server) records(w http.ResponseWriter, r *http.Request) error {
	topic := r.PathValue("topic")
	q, err := s.parseRecordsQuery(r.URL.Query())
	if err != nil {
		return err
	}
	log := s.o.Journal.ReadBack(topic, q.committed)
	log.From = int64(q.offset)
	if log.Partitions, err = s.partitionsToRead(r.Context(), log, q.partition); err != nil {
		return err
	}
	w.Header().Set("Content-Type", typeJSON)
	separator, written := "[", 0
	err = log.Records(r.Context(), func(record *readback.Record) error {
		*record = s.presented(topic, *record, q.decode)
		if !q.matches(record) {
			return nil
		}
		line, err := json.Marshal(record)
		if err == nil {
			_, err = io.WriteString(w, separator+string(line))
		}
		separator = ",\n"
		if written++; err == nil && written == q.limit {
			return errEnough
		}
		return err
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	switch {
	case err != nil && separator == "[":
		return &Error{Status: http.StatusInternalServerError, Message: err.Error()}
	case err != nil:
		panic(http.ErrAbortHandler) // so that the client does not take the part for all
	case separator == "[":
		_, err = io.WriteString(w, "[]\n")
	default:
		_, err = io.WriteString(w, "]\n")
	}
	return err
}

// partitionsToRead returns a partition of a topic, or all for -1. It fails if there is no such topic or partition.
func (s *Server) partitionsToRead(ctx context.Context, log *readback.Topic, partition int) ([]int32, error) {
	switch all, err := log.ListPartitions(ctx); {
	case errors.Is(err, readback.ErrNoTopic):
		var names []string
		for _, t := range s.o.Topics() {
			names = append(names, t.Name)
		}
		return nil, &Error{Status: http.StatusNotFound, Message: "there is no topic " + strconv.Quote(log.Name), Suggestion: text.Suggest(log.Name, names)}
	case err != nil:
		return nil, &Error{Status: http.StatusInternalServerError, Message: err.Error()}
	case partition >= len(all):
		return nil, &Error{Status: http.StatusNotFound, Message: fmt.Sprintf("there is no partition %s-%d", log.Name, partition)}
	case partition < 0:
		return all, nil
	}
	return []int32{int32(partition)}, nil
}

const wantRecords = `[{"key": "o-1", "value": "an order"}]`

// writeRecords writes records without a producer.
func (s *Server) writeRecords(w http.ResponseWriter, r *http.Request) error {
	body, err := readBodyUpTo(w, r, maxRecordsBody)
	if err != nil {
		return err
	}
	all, err := recordfile.ParseBody(body)
	if err != nil {
		return &Error{Status: http.StatusBadRequest, Message: "invalid records: " + err.Error(), Want: wantedRecords(err)}
	}
	if all, err = s.o.Write(r.Context(), r.PathValue("topic"), all); err != nil {
		return &Error{Status: http.StatusConflict, Message: "the records cannot be written: " + err.Error()}
	}
	return writeJSON(w, http.StatusCreated, all)
}

// wantedRecords returns the form of a body, unless the error says what is wanted.
func wantedRecords(err error) string {
	if strings.Contains(err.Error(), ": want ") || strings.Contains(err.Error(), "UTF-8") {
		return ""
	}
	return wantRecords
}

// RFC 3339 has only the years up to 9999, and a producer that sends microseconds for milliseconds is far beyond. These
// times, in ms, are in that range in every time zone.
var (
	firstTime = time.Date(1, 1, 2, 0, 0, 0, 0, time.UTC).UnixMilli()
	lastTime  = time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC).UnixMilli()
)
