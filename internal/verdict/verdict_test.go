package verdict

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/kafkatest"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// start is when every test begins.
var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// A sent batch is a delivery with its records. Without further calls it is a plain
// batch that arrived after some milliseconds, and was rejected.
type sent struct {
	Delivery
	values  []string
	created int64 // timestamp of the records
	txn     string
	end     func(*Tracker, time.Time)
}

// at returns a batch that arrives after so many milliseconds.
func at(ms int, values ...string) sent {
	arrived := start.Add(time.Duration(ms) * time.Millisecond)
	return sent{values: values, Delivery: Delivery{
		Topic: "orders", Client: "app", Connection: 1, ProducerID: -1, Epoch: -1, Sequence: -1,
		Arrived: arrived, GiveUp: arrived.Add(Patience), Responded: arrived, Offset: -1, Response: Failure, Code: 7,
	}}
}

func (s sent) stored(offset int64) sent { s.Offset = offset; return s }
func (s sent) from(client string) sent  { s.Client = client; return s }
func (s sent) to(partition int32) sent  { s.Partition = partition; return s }
func (s sent) over(conn int64) sent     { s.Connection = conn; return s }
func (s sent) with(r Response) sent     { s.Response, s.Code = r, 0; return s }
func (s sent) failed(code int16) sent   { s.Response, s.Code = Failure, code; return s }
func (s sent) stamped(ms int64) sent    { s.created = ms; return s }
func (s sent) in(txn string) sent       { s.txn = txn; return s }
func (s sent) because(rule string) sent { s.Rule = rule; return s }
func (s sent) besideFailure() sent      { s.OthersFailed = true; return s }
func (s sent) byLibrdkafka() sent       { s.ConfirmsEarlier = true; return s }
func (s sent) by(id int64, epoch int16, sequence int32) sent {
	s.ProducerID, s.Epoch, s.Sequence = id, epoch, sequence
	return s
}

// took sets the time until the response in milliseconds.
func (s sent) took(ms int) sent {
	s.Responded = s.Arrived.Add(time.Duration(ms) * time.Millisecond)
	return s
}

// parseRecords returns records. Each text has the form "value" or "key=value".
func parseRecords(all ...string) []kmsg.Record {
	records := kafkatest.Values(all...)
	for i := range records {
		if key, value, ok := strings.Cut(all[i], "="); ok {
			records[i].Key, records[i].Value = []byte(key), []byte(value)
		}
	}
	return records
}

// hashed returns the records of a batch, see parseRecords.
func hashed(t testing.TB, timestamp int64, all ...string) Records {
	t.Helper()
	records, err := IdentityNone.HashRecords(kafkatest.NewBatch(parseRecords(all...), kafkatest.WithTimestamp(timestamp)), int32(len(all)))
	if err != nil {
		t.Fatal(err)
	}
	return records
}

// track adds deliveries to a new tracker.
func track(t *testing.T, all []sent) *Tracker {
	t.Helper()
	tracker := New(1, 0)
	for _, s := range all {
		if s.end != nil {
			s.end(tracker, s.Arrived)
			continue
		}
		records := hashed(t, s.created, s.values...)
		var x *Transaction
		if s.txn != "" {
			x = tracker.Current(s.txn)
		}
		if x != nil && s.Offset >= 0 {
			x.Appended(&s.Delivery, len(s.values))
		}
		topic := tracker.AddTopic(s.Topic)
		topic.Counts.Records += uint64(len(s.values))
		tracker.Add(s.Delivery, x, records, time.Time{})
	}
	return tracker
}

// TestFindings has the rules by example. The final verdict lists kinds and texts.
func TestFindings(t *testing.T) {
	const lost = "disconnect after produce"
	for _, tt := range []struct {
		name string
		all  []sent
		want []string
	}{
		{"idempotent retry after a lost response", []sent{
			at(0, "a").by(7, 0, 0).stored(0).with(Closed),
			at(5, "a").by(7, 0, 0).stored(0).with(Success),
		}, nil},
		{"plain retry after a lost response", []sent{
			at(0, "a").stored(0).with(Closed).because(lost),
			at(5, "a").stored(1).with(Success),
		}, []string{`duplicated: offsets 0 and 1 hold value "a": sent again without idempotence after its response was lost`}},
		{"plain retry with a new timestamp", []sent{
			at(0, "a").stored(0).with(Closed),
			at(5, "a").stored(1).with(Success).stamped(5),
		}, []string{`probably_duplicated: offsets 0 and 1 hold value "a": probably sent again without idempotence after its response was lost`}},
		{"a batch that was too large is split, and a later record is equal", []sent{
			at(0, "a=on", "b=on").by(7, 0, 0).failed(10), at(5, "a=on").by(7, 0, 0).stored(0).with(Success), at(10, "b=on").by(7, 0, 1).stored(1).with(Success),
			at(15, "a=on").by(7, 0, 2).stored(2).with(Success).stamped(15),
		}, nil},
		{"a stored batch gets an error, and librdkafka takes a success for the next one in flight for both", []sent{
			at(0, "a").by(7, 0, 0).stored(0).failed(6).took(5).byLibrdkafka(), at(1, "b").by(7, 0, 1).stored(1).with(Success).took(5).byLibrdkafka(),
		}, nil},
		{"a stored batch gets errors, and librdkafka gives it up before it sends the next one", []sent{
			at(0, "a").by(7, 0, 0).stored(0).failed(6).byLibrdkafka(), at(200, "a").by(7, 0, 0).stored(0).failed(6).byLibrdkafka(),
			at(210, "b").by(7, 0, 1).stored(1).with(Success).byLibrdkafka(),
		}, []string{`unconfirmed: offset 0 holds value "a", but the client does not know: it got the error NOT_LEADER_OR_FOLLOWER`}},
		{"a stored batch gets an error, and another client gives it up", []sent{
			at(0, "a").by(7, 0, 0).stored(0).failed(6).took(5), at(1, "b").by(7, 0, 1).stored(1).with(Success).took(5),
		}, []string{`unconfirmed: offset 0 holds value "a", but the client does not know: it got the error NOT_LEADER_OR_FOLLOWER`}},
		{"idempotent retry to another partition", []sent{
			at(0, "a").by(7, 0, 0).stored(0).with(Closed), at(300, "a").by(7, 0, 0).to(1).stored(0).stamped(300).with(Success),
		}, []string{`probably_duplicated: offsets 0 (partition 0) and 0 (partition 1) hold value "a": probably sent again to another partition after its response was lost`}},
		{"retry of a rejected batch", []sent{at(0, "a"), at(5, "a").stored(0).with(Success)}, nil},
		{"a new epoch after an error that the client read late", []sent{
			at(0, "a").by(7, 0, 0).stored(0).failed(87), at(800, "b").by(7, 0, 1).stored(1).with(Success), at(900, "b").by(7, 1, 0).stored(2).with(Success),
		}, []string{
			`probably_duplicated: offsets 1 and 2 hold value "b": probably sent again with a new epoch after another record failed`,
			`unconfirmed: offset 0 holds value "a", but the client does not know: it got the error INVALID_RECORD`,
		}},
		{"an error makes the client repeat what was in flight, also behind a record that equals the failed one", []sent{
			at(0, "a"), at(0, "a").stamped(1).stored(0).with(Success), at(0, "k=b").stored(1).with(Success), at(1500, "k=b").stored(2).with(Success),
		}, []string{`duplicated: offsets 1 and 2 hold key "k": sent again without idempotence after another record failed`}},
		{"equal records that were written after an error", []sent{
			at(0, "a").by(7, 0, 0).failed(87),
			at(10, "b").by(7, 0, 0).stamped(start.UnixMilli() + 10).stored(0).with(Success),
			at(20, "b").by(7, 0, 1).stamped(start.UnixMilli() + 20).stored(1).with(Success),
		}, []string{`missing: value "a" was rejected with INVALID_RECORD and never stored`}},
		{"written before the client had read the error of an earlier batch", []sent{
			at(0, "k=a").by(7, 0, 0).stored(0).failed(87),
			at(10, "k=b").by(7, 0, 1).stamped(start.UnixMilli() + 10).stored(1).with(Success),
			at(20, "k=b").by(7, 1, 0).stamped(start.UnixMilli() + 20).stored(2).with(Success),
		}, []string{
			`probably_duplicated: offsets 1 and 2 hold key "k": probably sent again with a new epoch after another record failed`,
			`unconfirmed: offset 0 holds key "k", but the client does not know: it got the error INVALID_RECORD`,
		}},
		{"sent again because another batch of its request failed", []sent{
			at(0, "a").stored(0).with(Success).besideFailure(), at(50, "a").stored(1).with(Success).stamped(50),
		}, []string{`probably_duplicated: offsets 0 and 1 hold value "a": probably sent again without idempotence after another record failed`}},
		{"sent again by a new producer, because the first one needed too long", []sent{
			at(0, "a").by(7, 0, 0).with(Dropped), at(600, "a").by(7, 0, 0).stored(0).with(Success).over(2),
			at(700, "a").by(8, 0, 0).stored(1).with(Success).over(3),
		}, []string{`probably_duplicated: offsets 0 and 1 hold value "a": probably sent again with a new producer id after an earlier attempt had failed`}},
		{"sent again by another process, while the first one still tried", []sent{
			at(0, "a").by(7, 0, 0).with(Dropped).over(2), at(600, "a").by(7, 0, 0).stored(0).with(Success).over(3),
			at(700, "a").by(8, 0, 0).stored(1).with(Success),
		}, []string{`probably_duplicated: offsets 0 and 1 hold value "a": probably sent again with a new producer id after an earlier attempt had failed`}},

		{"sent again with the same timestamp, which the application had set", []sent{
			at(0, "k=a").by(7, 0, 0).stored(0).with(Dropped), at(600, "k=a").by(7, 0, 0).stored(0).with(Success), at(601, "k=a").by(7, 0, 1).stored(1).with(Success),
		}, []string{`probably_duplicated: offsets 0 and 1 hold key "k": probably sent again with a new sequence number after its response was lost`}},
		{"equal records, of which each waited for the one before", []sent{
			at(0, "a").by(7, 0, 0).stamped(start.UnixMilli()).stored(0).with(Dropped),
			at(5000, "a").by(7, 0, 0).stamped(start.UnixMilli()).stored(0).with(Success),
			at(5002, "a").by(7, 0, 1).stamped(start.UnixMilli() + 5002).stored(1).with(Dropped),
			at(9000, "a").by(7, 0, 1).stamped(start.UnixMilli() + 5002).stored(1).with(Success),
			at(9003, "a").by(7, 0, 2).stamped(start.UnixMilli() + 9003).stored(2).with(Success),
		}, nil},
		{"sent again while the first one waited in the client", []sent{
			at(-500, "x").by(7, 0, 9).stamped(start.UnixMilli() - 500).stored(9).took(450).with(Success).because("delay"),
			at(0, "k=a").by(7, 0, 0).stamped(start.UnixMilli() - 600).stored(0).took(200).with(Success),
			at(250, "k=a").by(7, 0, 1).stamped(start.UnixMilli() - 100).stored(1).with(Success),
		}, []string{`probably_duplicated: offsets 0 and 1 hold key "k": probably sent again with a new sequence number after its response took 200ms`}},
		{"equal records whose batch was lost, and which came again in a larger batch", []sent{
			at(0, slices.Repeat([]string{"a"}, 12)...).with(Dropped), at(100, slices.Repeat([]string{"a"}, 36)...).stored(0).with(Success),
		}, nil},
		{"sent to another partition and back", []sent{at(0, "a"), at(50, "a").to(1), at(99, "a").stored(0).with(Success)}, nil},
		{"rejected three times", []sent{at(0, "a"), at(5, "a"), at(9, "a")}, []string{`missing: value "a" was rejected with REQUEST_TIMED_OUT and never stored`}},
		{"five copies over a connection that drops responses", []sent{
			at(0, "a").stored(0).with(Dropped), at(100, "a").stored(1).with(Dropped), at(200, "a").stored(2).with(Dropped),
			at(300, "a").stored(3).with(Dropped), at(400, "a").stored(4).with(Dropped),
		}, []string{`duplicated: offsets 0, 1, 2, 3 and 4 hold value "a": sent again without idempotence after its response was lost`}},
		{"pipelined equal records behind a delay", []sent{
			at(0, "a").stored(0).took(250).with(Success), at(1, "a").stored(1).took(250).with(Success), at(2, "a").stored(2).took(250).with(Success),
		}, nil},
		{"one of them again after a timeout", []sent{
			at(0, "a").stored(0).took(250).with(Success).stamped(1), at(1, "a").stored(1).took(250).with(Success).stamped(2),
			at(200, "a").stored(2).took(60).with(Success).stamped(2).over(2),
		}, []string{`duplicated: offsets 1 and 2 hold value "a": sent again without idempotence after its response took 250ms`}},
		{"equal records of other clients", []sent{
			at(0, "a").stored(0).with(Closed).from("x"), at(5, "a").stored(1).with(Success).from("y"),
		}, []string{`unconfirmed: offset 0 holds value "a", but the client does not know: its response was lost`}},
		{"an equal record of a producer without idempotence", []sent{
			at(0, "a").by(7, 0, 0).with(Dropped), at(100, "a").stored(0).with(Success).over(2),
		}, nil},
		{"an equal record of another program", []sent{
			at(0, "a").by(7, 0, 0).with(Dropped), at(100, "a").stored(0).with(Success).from("other"),
		}, []string{`missing: value "a" was lost and never stored`}},
		{"another record under a known sequence number", []sent{
			at(0, "a").by(7, 0, 3).stored(5).took(200).with(Closed),
			{Delivery: at(300, "b").by(7, 0, 3).stored(5).with(Success).Delivery, values: []string{"b"}, end: func(t *Tracker, _ time.Time) {
				d := at(300).by(7, 0, 3).stored(5).with(Success).Delivery
				records := Records{list: []Record{{hash: 1, replaced: true}}, labels: []byte{1, labelValue, 'b'}}
				t.Add(d, nil, records, time.Time{})
			}},
		}, []string{
			`falsely_acknowledged: value "b" was acknowledged as offset 5, where another record is stored under the same sequence number`,
			`unconfirmed: offset 5 holds value "a", but the client does not know: its response was lost`,
		}},
		{"a transaction that was committed twice", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, Response: Failure}),
			at(9, "a").by(7, 1, 0).in("tx").stored(2).with(Success).stamped(9), endTxn(t, "tx", End{Commit: true, Done: true}),
		}, []string{`probably_duplicated: offsets 0 and 2 hold value "a": probably sent again in a new transaction after the commit was reported as failed`}},
		{"a transaction that was committed twice after a late response", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, Responded: start.Add(time.Second)}),
			at(1500, "a").by(7, 1, 0).in("tx").stored(2).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, Arrived: start.Add(2 * time.Second)}),
		}, []string{`probably_duplicated: offsets 0 and 2 hold value "a": probably sent again in a new transaction after the response to the commit took 995ms`}},
		{"a transaction that was committed twice, the second time soon over another connection", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, Response: Dropped}),
			at(9, "a").by(7, 1, 0).in("tx").stored(2).with(Success).over(2), endTxn(t, "tx", End{Commit: true, Done: true, Response: Dropped, Arrived: start.Add(10 * time.Millisecond)}),
		}, []string{`probably_duplicated: offsets 0 and 2 hold value "a": probably sent again in a new transaction after the response to the commit was lost`}},
		{"a transaction that was committed again because the response to its batch was lost", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Closed), endTxn(t, "tx", End{Commit: true, Done: true}),
			at(9, "a").by(7, 1, 0).in("tx").stored(2).with(Success), endTxn(t, "tx", End{Commit: true, Done: true}),
		}, []string{`probably_duplicated: offsets 0 and 2 hold value "a": probably sent again in a new transaction after its response was lost`}},
		{"a commit that succeeded when the client gave up, because of a fault before it", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, LastFault: start}),
			at(9, "a").by(7, 1, 0).in("tx").stored(2).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, Arrived: start.Add(10 * time.Millisecond)}),
		}, []string{`probably_duplicated: offsets 0 and 2 hold value "a": probably sent again in a new transaction after the response to the commit came when the client gave up`}},
		{"a commit that succeeded when the client gave up, at the second attempt", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success),
			endTxn(t, "tx", End{Commit: true, Response: Dropped}), endTxn(t, "tx", End{Commit: true, Done: true, Arrived: start.Add(6 * time.Millisecond)}),
			at(9, "a").by(7, 1, 0).in("tx").stored(2).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, Arrived: start.Add(10 * time.Millisecond)}),
		}, []string{`probably_duplicated: offsets 0 and 2 hold value "a": probably sent again in a new transaction after the response to the commit came when the client gave up`}},
		{"a commit after a fault, and an equal record of another transactional id", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, LastFault: start}),
			at(9, "a").by(8, 0, 0).in("other").stored(2).with(Success), endTxn(t, "other", End{Commit: true, Done: true, Arrived: start.Add(10 * time.Millisecond)}),
		}, nil},
		{"a commit long after a fault, and an equal record in the next transaction", []sent{
			{end: func(t *Tracker, _ time.Time) { t.Replaced("tx", 7, 0, start) }}, at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, LastFault: start.Add(-time.Second)}),
			at(9, "a").by(7, 1, 0).in("tx").stored(2).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, Arrived: start.Add(10 * time.Millisecond)}),
		}, nil},
		{"a commit without a fault, and an equal record in the next transaction", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success), endTxn(t, "tx", End{Commit: true, Done: true}),
			at(9, "a").by(7, 1, 0).in("tx").stored(2).with(Success), endTxn(t, "tx", End{Commit: true, Done: true, Arrived: start.Add(10 * time.Millisecond)}),
		}, nil},
		{"a commit after a record without a response", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Closed), endTxn(t, "tx", End{Commit: true, Done: true}),
		}, []string{`commit_unconfirmed: offset 0 holds value "a", but the client does not know: its response was lost`}},
		{"a rejected abort of nothing", []sent{at(0, "a").by(7, 0, 0).in("tx"), endTxn(t, "tx", End{Rejected: true, Response: Failure})}, nil},
		{"a rejected commit after a new producer", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success), fence("tx"), endTxn(t, "tx", End{Commit: true, Rejected: true, Response: Failure}),
		}, []string{`never_committed: 1 record of transaction "tx", whose commit failed`}},
		{"a transaction that was aborted after a failed commit", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success), endTxn(t, "tx", End{Commit: true, Rejected: true, Response: Failure}), endTxn(t, "tx", End{Done: true}),
		}, []string{`never_committed: 1 record of transaction "tx", whose commit failed`}},
		{"a commit that was lost before a new producer", []sent{
			at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success), endTxn(t, "tx", End{Commit: true, Response: Closed}), fence("tx"),
		}, []string{`never_committed: 1 record of transaction "tx", whose commit failed`}},
		{"an aborted transaction with a rejected record", []sent{
			at(0, "a").by(7, 0, 0).in("tx"), at(1, "b").by(7, 0, 1).in("tx").stored(0).with(Success), endTxn(t, "tx", End{Done: true}),
		}, nil},
		{"a transaction that is never committed", []sent{
			at(0, "a", "b").by(7, 0, 0).in("tx").stored(0).with(Success),
		}, []string{`never_committed: 2 records of transaction "tx", which is still open`}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := track(t, tt.all).Report(Query{Final: true}, start.Add(time.Second), nil, nil)
			var got []string
			for _, topic := range r.Topics {
				for _, f := range topic.Findings {
					got = append(got, string(f.Kind)+": "+f.Text)
				}
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("findings (-want +got):\n%s\n%s", diff, r)
			}
		})
	}
}

// countEqual has the topic count the values in its log, as a report with a finding does.
func countEqual(t *testing.T, tracker *Tracker, values ...string) {
	t.Helper()
	topic := tracker.AddTopic("orders")
	equal := topic.Uncounted(false)
	if equal == nil {
		return
	}
	for _, r := range parseRecords(values...) {
		if err := equal.Add(0, new(kmsg.RecordBatch), &recordbatch.Record{Key: r.Key, Value: r.Value}); err != nil {
			t.Fatal(err)
		}
	}
	equal.CountChanged()
	topic.SetEqual(equal)
}

// TestEqualOnPurpose draws the verdict on two equal records near a fault. The log tells whether the application writes equal
// records on purpose.
func TestEqualOnPurpose(t *testing.T) {
	for _, tt := range []struct {
		name string
		log  []string
		want State
	}{
		{"the log was not read", nil, NotExactlyOnce},
		{"all others are different", []string{"a", "a", "b", "c", "d"}, NotExactlyOnce},
		{"there is another equal one", []string{"a", "a", "a"}, ExactlyOnce},
		{"most of the others are equal, too", []string{"a", "a", "b", "b", "b", "c", "c"}, ExactlyOnce},
		{"the key had a new value in between", []string{"door=open", "door=closed", "door=open", "b", "c"}, ExactlyOnce},
		{"the value in between came again, too", []string{"door=open", "door=closed", "door=open", "door=closed", "b", "c"}, NotExactlyOnce},
		{"the key had another value before", []string{"door=closed", "door=open", "door=open", "b", "c"}, NotExactlyOnce},
		{"another key has a record in between", []string{"door=open", "gate=closed", "door=open", "b", "c"}, NotExactlyOnce},
	} {
		record := "a"
		if strings.Contains(fmt.Sprint(tt.log), "=") {
			record = "door=open"
		}
		tracker := track(t, []sent{
			at(0, record).by(7, 0, 0).with(Dropped), at(600, record).by(7, 0, 0).stored(0).with(Success), at(700, record).by(8, 0, 0).stored(1).with(Success),
		})
		countEqual(t, tracker, tt.log...)
		if r := tracker.Report(Query{Final: true}, start.Add(time.Second), nil, nil); r.State != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, r.State, tt.want)
		}
	}
}

// TestEqualAfterSlowResponse writes more equal records than a group keeps. The first response takes a second.
func TestEqualAfterSlowResponse(t *testing.T) {
	for _, pipelined := range []bool{false, true} {
		var all []sent
		for i := range 2 * MaxEqual {
			ms, took := 1000+i, 0
			if pipelined {
				ms, took = 10*i, max(0, 1000-10*i)
			} else if i == 0 {
				ms, took = 0, 1000
			}
			all = append(all, at(ms, "a").stamped(start.UnixMilli()+int64(ms)).stored(int64(i)).with(Success).took(took).because("delay 1s after produce"))
		}
		if r := track(t, all).Report(Query{Final: true, Ordered: true}, start.Add(2*time.Second), nil, nil); r.State != ExactlyOnce {
			t.Errorf("pipelined %t: %s", pipelined, r)
		}
	}
}

// endTxn ends a transaction that wrote value "a" at offset 0.
func endTxn(t *testing.T, id string, e End) sent {
	return sent{end: func(tracker *Tracker, _ time.Time) {
		if e.Arrived.IsZero() {
			e.Arrived = start.Add(5 * time.Millisecond)
		}
		if e.Responded.IsZero() {
			e.Responded = e.Arrived
		}
		e.GiveUp = e.Arrived.Add(Patience)
		epoch := int16(0)
		if x := tracker.txns[id]; x != nil {
			epoch = x.Epoch()
		}
		x := tracker.Ending(Writer{id, 7, epoch}, e.Commit, e.Arrived)
		if tracker.EndTransaction(x, e) {
			tracker.AddInDoubt(x, Delivery{Topic: "orders", Client: "app", Connection: 1, Offset: x.Ranges[0].First}, hashed(t, 0, "a"))
		}
	}}
}

// TestReadLate has a client that left a connection with very many requests. The broker reads one of them after the retry was confirmed.
func TestReadLate(t *testing.T) {
	tracker := New(1, 0)
	tracker.AddTopic("orders").Counts.Records = 1
	for _, s := range []sent{at(0, "a").over(2).stored(0).with(Success), at(5, "a").over(1).with(Dropped)} {
		tracker.Add(s.Delivery, nil, hashed(t, 0, "a"), start.Add(-time.Second))
	}
	if r := tracker.Report(Query{Final: true}, start.Add(time.Hour), nil, nil); r.State != ExactlyOnce {
		t.Error(r)
	}
}

// TestCommittedIsForgotten writes transactions after a response was lost. What they committed is not in doubt any more.
func TestCommittedIsForgotten(t *testing.T) {
	tracker := track(t, []sent{at(0, "lost").with(Dropped)})
	for n := range 100 {
		now := at(10*n, fmt.Sprint(n)).by(7, 0, int32(n)).in("tx").stored(int64(n)).with(Success)
		x := tracker.Current("tx")
		x.Appended(&now.Delivery, 1)
		tracker.Add(now.Delivery, x, hashed(t, 0, now.values...), time.Time{})
		tracker.EndTransaction(tracker.Ending(Writer{"tx", 7, 0}, true, now.Arrived), End{Commit: true, Done: true, Arrived: now.Arrived, GiveUp: now.GiveUp, Responded: now.Arrived})
	}
	later := at(60_000, "later").stored(100).with(Success)
	tracker.Add(later.Delivery, nil, hashed(t, 0, later.values...), time.Time{})
	if tracker.records != 1 {
		t.Errorf("%d records are remembered, want only the lost one", tracker.records)
	}
}

// TestCountWithoutRecord has an error that the client takes for a success. The record is not in the log, so it counts once.
func TestCountWithoutRecord(t *testing.T) {
	tracker := track(t, []sent{at(0, "a").with(Success)})
	tracker.AddTopic("orders").Counts.Records = 0
	r := tracker.Report(Query{Final: true, Records: map[string]uint64{"orders": 1}}, start.Add(time.Hour), nil, nil)
	if text := r.String(); !strings.Contains(text, "1 record was expected, and 0 stored") {
		t.Error(text)
	}
}

// TestExpectedEqualRecords writes an equal record after a lost response. It is no copy if the topic has a third one, and the expected
// number of records.
func TestExpectedEqualRecords(t *testing.T) {
	for _, tt := range []struct {
		expected uint64
		others   []string
		want     State
	}{
		{5, []string{"a", "b", "c"}, ExactlyOnce}, {4, []string{"a", "b", "c"}, NotExactlyOnce}, {5, []string{"b", "b", "b"}, NotExactlyOnce},
	} {
		tracker := track(t, []sent{at(0, "a").stored(0).with(Closed), at(5, "a").stored(1).with(Success).stamped(5)})
		tracker.AddTopic("orders").Counts.Records = 5
		countEqual(t, tracker, append([]string{"a", "a"}, tt.others...)...)
		r := tracker.Report(Query{Final: true, Records: map[string]uint64{"orders": tt.expected}}, start.Add(time.Hour), nil, nil)
		if r.State != tt.want {
			t.Errorf("%d expected, and the others are %v: got %s", tt.expected, tt.others, r)
		}
	}
}

// fence aborts a transaction because a new producer begins.
func fence(id string) sent {
	return sent{end: func(tracker *Tracker, now time.Time) {
		tracker.EndTransaction(tracker.Replaced(id, 7, 1, now), End{Done: true, Response: Dropped})
	}}
}

// TestOffsetsRead reads committed offsets after a commit without a response. Only the offset that the
// transaction committed says that it succeeded. Then the next transaction may write an equal record for other input.
func TestOffsetsRead(t *testing.T) {
	for read, want := range map[int64]State{4: NotExactlyOnce, 5: ExactlyOnce} {
		tracker := track(t, []sent{at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success)})
		tracker.CommitsOffsets(Writer{"tx", 7, 0}, Offsets{{Group: "g", Topic: "source"}: 5}, start)
		endTxn(t, "tx", End{Commit: true, Done: true, Response: Closed}).end(tracker, start)
		tracker.OffsetsRead("app", Offsets{{Group: "g", Topic: "source"}: read}, true, start)
		tracker.CommitsOffsets(Writer{"tx", 7, 0}, Offsets{{Group: "g", Topic: "source"}: 5}, start) // a delayed copy
		if r := tracker.Report(Query{Final: true}, start.Add(time.Second), nil, nil); r.State != want {
			t.Errorf("offset %d: %s", read, r)
		}
		equal := at(20, "a").by(7, 0, 1).stored(2).with(Success).Delivery
		next := tracker.Current("tx")
		next.Appended(&equal, 1)
		tracker.Add(equal, next, hashed(t, 20, "a"), time.Time{})
		tracker.CommitsOffsets(Writer{"tx", 7, 0}, Offsets{{Group: "g", Topic: "source"}: 10}, equal.Arrived)
		endTxn(t, "tx", End{Commit: true, Done: true, Response: Success, Arrived: equal.Arrived}).end(tracker, start)
		if r := tracker.Report(Query{Final: true}, start.Add(time.Second), nil, nil); r.State != want {
			t.Errorf("offset %d and an equal record: %s", read, r)
		}
	}
}

// An EndTxn request arrives late, or a second time, when the next transaction has begun. It counts for its own one.
func TestEndTxnOfEarlierTransaction(t *testing.T) {
	for name, c := range map[string]struct {
		commit   bool
		response Response
		next     sent
	}{
		"a fenced producer commits again after its successor has written":      {true, Dropped, at(10).by(7, 1, 0)},
		"the first request to abort has waited while the client sent a second": {false, Closed, at(30).by(7, 0, 1)},
	} {
		tracker := track(t, []sent{at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success)})
		x := tracker.Current("tx")
		endTxn(t, "tx", End{Commit: c.commit, Done: true, Response: c.response}).end(tracker, start)
		d := c.next.stored(2).Delivery
		tracker.Current("tx").Appended(&d, 1)
		if tracker.Ending(Writer{"tx", 7, 0}, c.commit, start.Add(20*time.Millisecond)) != x {
			t.Errorf("%s: it does not count for its own transaction", name)
		}
	}
}

// Delayed EndTxn requests have ended two transactions too early. The client's own request for the first one arrives after that.
func TestEndTxnAfterEarlyEnds(t *testing.T) {
	tracker := New(1, 0)
	var all []*Transaction
	for i := range 2 {
		x, d := tracker.Current("tx"), at(20*i).by(7, 0, int32(i)).stored(int64(2*i)).Delivery
		x.Appended(&d, 1)
		tracker.EndTransaction(x, End{Commit: true, Done: true, Early: true, Response: Closed})
		all = append(all, x)
	}
	if tracker.Ending(Writer{"tx", 7, 0}, true, start.Add(10*time.Millisecond)) != all[0] {
		t.Error("it does not count for its own transaction")
	}
}

// The broker takes a record for a retry of an aborted one. A delayed EndTxn request aborts its transaction, and the client gets a success
// for the commit.
func TestRetryOfAbortedBeforeEarlyEnd(t *testing.T) {
	tracker, d, records := New(1, 0), at(0).by(7, 0, 0).stored(0).with(Success).Delivery, hashed(t, 0, "a")
	d.RetryOfAborted = records.Compare(&Records{})
	x, next := tracker.Current("tx"), at(10).by(7, 0, 1).stored(2).with(Success).Delivery
	tracker.Add(d, x, records, time.Time{})
	x.Appended(&next, 1)
	tracker.EndTransaction(x, End{Done: true, Early: true, Response: Closed})
	tracker.SettleEarly("tx", nil, &End{Commit: true, Done: true})
	if r := tracker.Report(Query{Final: true}, start.Add(time.Second), nil, nil); r.Topics[0].Totals[FalselyAcknowledged] != 1 {
		t.Errorf("the record is not stored: %s", r)
	}
}

// A delayed EndTxn request aborts the next transaction after its first record, and has no result yet when the client goes on.
func TestEndedBetweenRecords(t *testing.T) {
	tracker := track(t, []sent{at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success)})
	endTxn(t, "tx", End{Done: true}).end(tracker, start)
	next, d := tracker.Current("tx"), at(10).by(7, 0, 1).stored(2).Delivery
	next.Appended(&d, 1)
	tracker.Ending(Writer{"tx", 7, 0}, false, start.Add(time.Millisecond))
	x, e := tracker.NextOpen("tx", nil)
	if x != next || e == nil {
		t.Fatal("nothing may have ended it")
	}
	tracker.EndTransaction(x, *e)
	if tracker.Write(Writer{"tx", 7, 0}, start.Add(20*time.Millisecond), false) == next {
		t.Error("the next record is in the same transaction")
	}
	tracker.SettleEarly("tx", nil, &End{Commit: true, Rejected: true})
	next.TimedOut, tracker.AddTopic("orders").hasInput = true, true
	if r := tracker.Report(Query{Final: true}, start.Add(time.Second), nil, nil); r.Topics[0].Totals[NeverCommitted] != 1 {
		t.Errorf("the client wanted to commit the first record: %s", r)
	}
}

// A client notices late that its connection has ended in a crash, and then sends a record twice over the next one.
func TestCauseAfterCrash(t *testing.T) {
	tracker := New(1, 0)
	tracker.BrokerCrashed(start, "crash")
	for _, s := range []sent{at(10, "k=a").stamped(10).stored(0), at(600, "k=b").stamped(300).stored(1), at(1001, "k=b").stamped(300).stored(2)} {
		tracker.Add(s.with(Success).Delivery, nil, hashed(t, start.UnixMilli()+s.created, s.values...), start)
	}
	r := tracker.Report(Query{Final: true}, start.Add(2*time.Second), nil, nil)
	if all := r.Topics[0].Findings; len(all) != 1 || all[0].Rule != "crash" {
		t.Error(r)
	}
}

// TestReprocessed ends a transaction that a failed commit had aborted. A later one commits the offset 5 of the same input, or
// goes on after it.
func TestReprocessed(t *testing.T) {
	group := func(offset int64) Offsets {
		return Offsets{{Group: "g", Topic: "source"}: offset, {Group: "g", Topic: "source", Partition: 1}: 9}
	}
	for _, tt := range []struct {
		name  string
		from  string // client id
		conn  int64
		fetch int64 // from where the consumer goes on
		next  []int64
		wants bool
	}{
		{"the program goes back", "app", 1, 2, []int64{8}, true},
		{"it goes back over a new connection", "app", 2, 2, []int64{8}, true},
		{"it has another consumer, which reads the topic", "app", 2, 0, []int64{8}, false},
		{"it goes on with the next records", "app", 1, 5, []int64{8}, false},
		{"it ends", "app", 1, 2, nil, false},
		{"another one takes over from the committed offset", "app-2", 2, 2, []int64{8}, true},
		{"another group reads the topic", "other", 2, 2, []int64{8}, false},
		{"it processes the same input without reading it again", "app", 1, 5, []int64{5}, true},
	} {
		tracker := track(t, []sent{at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success)})
		tracker.OffsetsRead("app", group(2), true, start)
		tracker.Fetched(Consumer{Client: "app", Connection: 1}, "source", 0, 5, nil)
		tracker.CommitsOffsets(Writer{"tx", 7, 0}, group(5), start)
		x := tracker.Current("tx")
		endTxn(t, "tx", End{Commit: true, Rejected: true, Response: Failure}).end(tracker, start)
		endTxn(t, "tx", End{Done: true}).end(tracker, start)
		tracker.OffsetsRead(tt.from, group(2), tt.from == "app-2", start)
		tracker.Fetched(Consumer{Client: tt.from, Connection: tt.conn}, "source", 0, tt.fetch, tracker.WithInput())
		for i, offset := range tt.next {
			later := start.Add(time.Duration(10+i) * time.Millisecond)
			d := at(10+i).by(7, 0, int32(i)).stored(int64(2*i) + 2).Delivery
			tracker.Current("tx").Appended(&d, 1)
			tracker.CommitsOffsets(Writer{"tx", 7, 0}, group(offset), later)
			endTxn(t, "tx", End{Commit: true, Done: true, Arrived: later}).end(tracker, later)
		}
		if got := tracker.Reprocessed(x); got != tt.wants {
			t.Errorf("%s: got %t", tt.name, got)
		}
	}
}

// TestSameInputTwice commits two transactions with the same offsets of a consumer group.
func TestSameInputTwice(t *testing.T) {
	tracker := New(1, 0)
	tracker.AddTopic("orders")
	for i := range int32(2) {
		d := at(0).by(7, 0, i).stored(int64(2 * i)).Delivery
		tracker.Current("tx").Appended(&d, 1)
		tracker.CommitsOffsets(Writer{"tx", 7, 0}, Offsets{{Group: "g", Topic: "source"}: 5}, start)
		endTxn(t, "tx", End{Commit: true, Done: true, Arrived: start}).end(tracker, start)
	}
	r := tracker.Report(Query{Final: true}, start, nil, nil)
	if notes := fmt.Sprint(r.Topics[0].Notes); !strings.Contains(notes, "1 record was written in transactions that did not advance a consumer group") {
		t.Errorf("the notes are %s", notes)
	}
}

// TestSkippedInput aborts a transaction before it had any records.
func TestSkippedInput(t *testing.T) {
	group := func(offset, other int64) Offsets {
		return Offsets{{Group: "g", Topic: "source"}: offset, {Group: "g", Topic: "source", Partition: 1}: other}
	}
	for _, tt := range []struct {
		name          string
		rejected      bool  // the broker rejected its offsets; else a batch failed before it had sent them
		fetch         int64 // from where the consumer goes on
		other         int64 // that the next transaction commits for the other partition
		records, want int   // in the next transaction, and that were never committed
	}{
		{"the program goes back", true, 2, 9, 1, 0},
		{"it forgets to go back", true, 5, 9, 3, 3},
		{"it has kept the records, and writes them with the next ones", true, 5, 9, 6, 0},
		{"without offsets, it goes back", false, 2, 9, 1, 0},
		{"without offsets, it goes back in the partition that failed, and goes on in the other one", false, 2, 12, 1, 0},
		{"without offsets, it forgets to go back", false, 5, 9, 3, 3},
		{"without offsets, it has kept the records", false, 5, 9, 6, 0},
	} {
		tracker := New(1, 0)
		tracker.CommitsOffsets(Writer{"tx", 7, 0}, group(2, 9), start)
		first := at(0).by(7, 0, 0).stored(0).with(Success).Delivery
		tracker.Current("tx").Appended(&first, 11)
		endTxn(t, "tx", End{Commit: true, Done: true}).end(tracker, start)
		tracker.OffsetsRead("app", group(2, 9), true, start)
		tracker.Fetched(Consumer{Client: "app", Connection: 1}, "source", 0, 5, nil)
		if tt.rejected {
			tracker.CommitsOffsets(Writer{"tx", 7, 0}, group(5, 9), start.Add(6*time.Millisecond))
		}
		failRequest(tracker, Writer{"tx", 7, 0}, start.Add(6*time.Millisecond), "the rule")
		endTxn(t, "tx", End{Done: true}).end(tracker, start)
		tracker.Fetched(Consumer{Client: "app", Connection: 1}, "source", 0, tt.fetch, tracker.WithInput())
		later := start.Add(10 * time.Millisecond)
		next := at(10).by(7, 0, 11).stored(12).with(Success).Delivery
		tracker.AddTopic("orders").Counts.Records += uint64(tt.records)
		failRequest(tracker, Writer{"tx", 7, 0}, later, "") // and the transaction goes on
		tracker.Current("tx").Appended(&next, tt.records)
		tracker.CommitsOffsets(Writer{"tx", 7, 0}, group(8, tt.other), later)
		endTxn(t, "tx", End{Commit: true, Done: true, Arrived: later}).end(tracker, later)
		topic := tracker.Report(Query{Final: true}, later, nil, nil).Topics[0]
		if got := topic.Totals[NeverCommitted]; got != tt.want || got > 0 && topic.Findings[0].Rule != "the rule" {
			t.Errorf("%s: %d were never committed, want %d: %+v", tt.name, got, tt.want, topic.Findings)
		}
	}
}

// A program repeats a transaction that has failed, under another id. The commit of that fails, too, and the program goes on.
func TestSkippedInputOfTwoAttempts(t *testing.T) {
	tracker := New(1, 0)
	write := func(id string, offset, input int64, e End) {
		d := at(int(offset)).by(7, 0, 0).stored(offset).with(Success).Delivery
		tracker.AddTopic("orders").Counts.Records++
		tracker.Current(id).Appended(&d, 1)
		tracker.CommitsOffsets(Writer{id, 7, 0}, Offsets{{Group: "g", Topic: "source"}: input}, d.Arrived)
		e.Commit, e.Arrived = true, d.Arrived
		endTxn(t, id, e).end(tracker, start)
	}
	write("tx-0", 0, 1, End{Done: true})
	failRequest(tracker, Writer{"tx-0", 7, 0}, start.Add(time.Millisecond), "the rule")
	endTxn(t, "tx-0", End{Done: true, Arrived: start.Add(time.Millisecond)}).end(tracker, start)
	write("tx-1", 2, 2, End{Rejected: true, Response: Failure})
	write("tx-2", 4, 3, End{Done: true})
	if r := tracker.Report(Query{Final: true}, start.Add(time.Second), nil, nil); r.Topics[0].Totals[NeverCommitted] != 1 {
		t.Errorf("one record was never committed: %s", r)
	}
}

// The first commit comes after a failure, and skips input. So it does not show that a program writes one record for several inputs.
func TestSkippedInputAfterFailure(t *testing.T) {
	tracker := New(1, 0)
	write := func(offset int64, records int, input int64, ends ...End) *Transaction {
		x, d := tracker.Current("tx"), at(int(offset)).by(7, 0, 0).stored(offset).with(Success).Delivery
		x.Appended(&d, records)
		if input > 0 {
			tracker.CommitsOffsets(Writer{"tx", 7, 0}, Offsets{{Group: "g", Topic: "source"}: input}, d.Arrived)
		}
		for _, e := range ends {
			e.Arrived = d.Arrived
			endTxn(t, "tx", e).end(tracker, start)
		}
		return x
	}
	write(0, 1, 0, End{Done: true})
	write(2, 1, 4, End{Done: true, Commit: true})
	lost := write(4, 1, 5, End{Commit: true}, End{Done: true})
	write(6, 3, 8, End{Done: true, Commit: true})
	if tracker.Reprocessed(lost) {
		t.Error("three records are not the output for four inputs")
	}
}

// TestSkippedInputOfOnePartition has a program that does not go back after a failure. Before it loses the input of one partition, it processes the
// next records of another one.
func TestSkippedInputOfOnePartition(t *testing.T) {
	tracker := New(1, 0)
	offset, now := int64(0), start
	commit := func(records int, partition int32, committed int64) {
		now = now.Add(10 * time.Millisecond)
		d := at(int(now.Sub(start).Milliseconds())).by(7, 0, int32(offset)).stored(offset).with(Success).Delivery
		tracker.AddTopic("orders").Counts.Records += uint64(records)
		tracker.Current("tx").Appended(&d, records)
		tracker.CommitsOffsets(Writer{"tx", 7, 0}, Offsets{{Group: "g", Topic: "source", Partition: partition}: committed}, now)
		endTxn(t, "tx", End{Commit: true, Done: true, Arrived: now}).end(tracker, now)
		offset += int64(records) + 1
	}
	commit(5, 0, 5)
	commit(9, 1, 9)
	now = now.Add(10 * time.Millisecond)
	failRequest(tracker, Writer{"tx", 7, 0}, now, "the rule")
	endTxn(t, "tx", End{Done: true, Arrived: now}).end(tracker, now)
	commit(3, 0, 8)
	commit(2, 1, 14)
	topic := tracker.Report(Query{Final: true}, now, nil, nil).Topics[0]
	if got := topic.Totals[NeverCommitted]; got != 3 {
		t.Errorf("%d were never committed, want 3: %+v", got, topic.Findings)
	}
}

func TestReordered(t *testing.T) {
	afterFailures := []sent{at(0, "first"), at(1, "second").stored(0).with(Success)}
	for i := range 20 {
		afterFailures = append(afterFailures, at(2+i, "other"+strings.Repeat("r", i)))
	}
	for _, tt := range []struct {
		name string
		all  []sent
		want int
	}{
		{"sent again after many others had failed", append(afterFailures, at(50, "first").stored(1).with(Success)), 1},
		{"sent again by the application", []sent{
			at(0, "first").by(7, 0, 0).failed(87), at(1, "second").by(7, 0, 1).stored(0).with(Success), at(50, "first").by(7, 0, 2).stored(1).with(Success),
		}, 1},
		{"a state that returns", []sent{
			at(0, "open"), at(9, "open").stored(0).with(Success), at(10, "closed").stored(1).with(Success), at(20, "open").stored(2).with(Success),
		}, 0},
	} {
		r := track(t, tt.all).Report(Query{Ordered: true}, start.Add(time.Second), nil, nil)
		if got := r.Topics[0].Totals[Reordered]; got != tt.want {
			t.Errorf("%s: %d records are reordered:\n%s", tt.name, got, r)
		}
	}
}

// TestTimedOutBesideProcessor lets a transaction without offsets time out in a topic that another program writes its output to.
func TestTimedOutBesideProcessor(t *testing.T) {
	for name, tt := range map[string]struct {
		fetched int64 // by a consumer, before the next one begins at offset 5
		want    State
	}{
		"its input is taken over": {6, ExactlyOnce},
		"no input is read again":  {5, NotExactlyOnce},
	} {
		t.Run(name, func(t *testing.T) {
			tracker := track(t, []sent{at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success)})
			tracker.Fetched(Consumer{Client: "first", Connection: 2}, "input", 0, tt.fetched, nil)
			tracker.OffsetsRead("second", Offsets{{"group", "input", 0}: 5}, true, start)
			tracker.Current("tx").TimedOut, tracker.Topic("orders").hasInput = true, true
			if r := tracker.Report(Query{Final: true}, start.Add(time.Minute), nil, nil); r.State != tt.want {
				t.Errorf("want %s: %s", tt.want, r)
			}
		})
	}
}

func TestBeforeDeletion(t *testing.T) {
	tracker := track(t, []sent{at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success)})
	tracker.CommitsOffsets(Writer{"tx", 7, 0}, Offsets{{"group", "input", 0}: 1}, start)
	for deleted, want := range map[string]int{"orders": 1, "input": 1, "other": 0} {
		if got := tracker.BeforeDeletion(func(topic string) bool { return topic == deleted }); len(got) != want {
			t.Errorf("%d transactions are searched before %s is deleted, want %d", len(got), deleted, want)
		}
	}
}

// TestDeletedTopic deletes a topic with an open transaction, and creates it again.
func TestDeletedTopic(t *testing.T) {
	tracker := track(t, []sent{at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success)})
	tracker.Delete("orders")
	tracker.AddTopic("orders").Counts.Records++
	r := tracker.Report(Query{Final: true}, start.Add(time.Second), nil, nil)
	if len(r.Topics) != 2 || r.Topics[0].State != Pending || r.Topics[1].State != ExactlyOnce || r.Topics[0].Counts.Aborted != 1 || r.Topics[1].Counts.Aborted != 0 {
		t.Errorf("%s", r)
	}
}

// TestDeletedTopicWithLostRecords deletes a topic after a final verdict has found a failed commit. The next topic with this name has
// nothing to do with it.
func TestDeletedTopicWithLostRecords(t *testing.T) {
	tracker := track(t, []sent{
		at(0, "a").by(7, 0, 0).in("tx").stored(0).with(Success),
		endTxn(t, "tx", End{Commit: true, Rejected: true, Response: Failure}), endTxn(t, "tx", End{Done: true}),
	})
	lost := tracker.Uncommitted()
	if len(lost) != 1 {
		t.Fatalf("%d transactions are not committed", len(lost))
	}
	lost[0].SetLost(&Rewrites{lost: map[string]lostRecords{"orders": {number: 1}}})
	tracker.Delete("orders")
	tracker.AddTopic("orders").Counts.Records++
	if r := tracker.Report(Query{Final: true}, start.Add(time.Second), nil, nil); r.Topics[1].State != ExactlyOnce {
		t.Errorf("%s", r)
	}
}

// TestAddEarlier adds a delivery that a retry has shown before. Each delivery has to be listed once.
func TestAddEarlier(t *testing.T) {
	first, retry := at(0, "a=1").stored(0).with(Closed), at(100, "a=1").over(2).stamped(0).stored(1).with(Success)
	tracker := New(1, 0)
	tracker.AddTopic("orders").Counts.Records += 2
	records := hashed(t, 0, "a=1")
	tracker.AddEarlier(first.Delivery, nil, records)
	tracker.Add(retry.Delivery, nil, records, time.Time{})
	tracker.Add(first.Delivery, nil, records, time.Time{})
	tracker.AddEarlier(first.Delivery, nil, records)
	r := tracker.Report(Query{Final: true}, start.Add(time.Second), nil, nil)
	if f := r.Topics[0].Findings; len(f) != 1 || f[0].Kind != Duplicated || len(f[0].Copies) != 2 {
		t.Errorf("%+v", f)
	}
}

// A client gives up on a slow response, and sends the record again after a disconnect.
func TestAddEarlierAfterSlowResponse(t *testing.T) {
	slow, unread := at(0, "a=1").stored(0).took(200).with(Success).because("delay"), at(1000, "a=1").stored(0).with(Closed).because("disconnect")
	tracker := track(t, []sent{slow})
	tracker.AddEarlier(unread.Delivery, nil, hashed(t, 0, "a=1"))
	tracker.Add(at(1000, "a=1").over(2).stored(1).with(Success).Delivery, nil, hashed(t, 0, "a=1"), time.Time{})
	r := tracker.Report(Query{Final: true}, start.Add(2*time.Second), nil, nil)
	if f := r.Topics[0].Findings; len(f) != 1 || f[0].Rule != "delay" {
		t.Errorf("%+v", f)
	}
}

// TestPending looks at a record whose client is silent.
func TestPending(t *testing.T) {
	tracker := track(t, []sent{at(0, "a").stored(0).with(Closed)})
	for _, tt := range []struct {
		after time.Duration
		final bool
		want  State
	}{
		{time.Second, false, Pending},
		{time.Second, true, NotExactlyOnce},
		{DefaultRetryTimeout - time.Second, false, Pending},
		{DefaultRetryTimeout + time.Second, false, NotExactlyOnce},
	} {
		if r := tracker.Report(Query{Final: tt.final}, start.Add(tt.after), nil, nil); r.State != tt.want {
			t.Errorf("after %s, final %t: %s, want %s", tt.after, tt.final, r.State, tt.want)
		}
	}
	if s := tracker.Report(Query{}, start.Add(time.Second), nil, nil).String(); !strings.Contains(s, "orders is pending") {
		t.Errorf("report %q", s)
	}
}

// The response to an earlier InitProducerId request can be delayed until a later producer writes.
func TestReplacedByOlderEpoch(t *testing.T) {
	tracker := New(1, 0)
	producer := Writer{"orders", 1000, 5}
	x := tracker.Write(producer, start, false)
	if tracker.Replaced("orders", 1000, 4, time.Time{}) != nil {
		t.Error("epoch 4 replaced the transaction of epoch 5")
	}
	if tracker.Replaced("orders", 1000, 6, time.Time{}) != x {
		t.Error("epoch 6 did not replace the transaction of epoch 5")
	}
	tracker.EndTransaction(x, End{Done: true})
	if tracker.Write(producer, start, false) != x {
		t.Error("a late batch of epoch 5 began another transaction")
	}
}

// In a fetch session, a consumer that goes back gets the same records again without naming the offset again (KIP-227).
func TestConsumerGoesBackInFetchSession(t *testing.T) {
	tracker := New(1, 0)
	tracker.Fetched(Consumer{Connection: 1}, "source", 0, 0, nil)
	tracker.Delivered(1, "source", 0, 10, nil)
	tracker.CommitsOffsets(Writer{"tx", 7, 0}, Offsets{{Group: "g", Topic: "source"}: 10}, start)
	tracker.Delivered(1, "source", 0, 10, nil)
	if x := tracker.Current("tx"); tracker.lastStart(x) != x.number {
		t.Error("the second delivery does not count as going back")
	}
}

// failRequest reports that a request to add partitions or offsets got an error that is not retriable.
func failRequest(tracker *Tracker, by Writer, arrived time.Time, rule string) {
	tracker.RequestEnded(tracker.Requested(by, arrived), Delivery{Arrived: arrived, Response: Failure, Code: -1, Rule: rule})
}
