package kafka

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/google/go-cmp/cmp"
)

// minRequests is how many responses to different requests are compared at least.
const minRequests = 1500

// recordedScripts lists all scripts by the file in testdata that has Kafka's responses.
var recordedScripts = []struct {
	file    string
	scripts []script
}{
	{"produce_retry", produceRetryScripts},
	{"producer_epoch", producerEpochScripts},
	{"unknown_producer", unknownProducerScripts},
	{"malformed_batches", malformedBatchScripts},
	{"malformed_records", malformedRecordScripts},
	{"produce", produceScripts},
	{"list_offsets", listOffsetsScripts},
	{"fetch", fetchScripts},
	{"fetch_session", fetchSessionScripts},
	{"topics", topicScripts},
	{"configs", configScripts},
	{"describe", describeScripts},
	{"raw", rawScripts},
	{"groups_join", groupJoinScripts},
	{"groups_members", groupMemberScripts},
	{"groups_rebalance", groupRebalanceScripts},
	{"groups_static", groupStaticScripts},
	{"groups_offsets", groupOffsetScripts},
	{"groups_admin", groupAdminScripts},
	{"consumer_groups", consumerGroupScripts},
	{"txn", txnScripts},
	{"txn_log", txnLogScripts},
	{"txn_timeout", txnTimeoutScripts},
	{"commits", commitScripts},
	{"admin", adminScripts},
	{"share_groups", shareGroupScripts},
	{"streams_groups", streamsGroupScripts},
}

// TestResponses plays every script on Fencepost, and compares the responses with Apache
// Kafka's.
func TestResponses(t *testing.T) {
	c := &comparison{kafka: kafkaAddress(t), policies: map[bool]string{
		false: startFencepost(t, "reject"), true: startFencepost(t, "accept"),
	}}
	isKafka := func(variable string) bool { return strings.HasPrefix(variable, "FENCEPOST_KAFKA") }
	if *record && !slices.ContainsFunc(os.Environ(), isKafka) {
		t.Fatal("-record needs a live Kafka: FENCEPOST_KAFKA=HOST:PORT or FENCEPOST_KAFKA=start")
	}
	for _, r := range recordedScripts {
		c.scripts += len(r.scripts)
	}
	if c.kafka != "" {
		awaitAllCoordinators(t, c.kafka)
		takeFirstID(t, c.kafka)
	}
	t.Run("scripts", func(t *testing.T) { // returns when all parallel tests have ended
		for _, r := range recordedScripts {
			t.Run(r.file, func(t *testing.T) { c.compareFile(t, r.file, r.scripts) })
		}
	})
	t.Run("3.9", compareWithKafka39)
	t.Run("injected errors", compareInjectedErrors)
	t.Run("ACLs", compareWithACLs)
	t.Logf("%d requests of %d scripts compared with Apache Kafka %s, %d responses have a listed difference",
		c.requests, c.played, version, c.knownDifferences)
	if c.played != c.scripts {
		return // -run selected some scripts
	}
	if c.requests < minRequests {
		t.Errorf("%d requests compared, want at least %d", c.requests, minRequests)
	}
	if !t.Failed() {
		reportStale(t)
	}
}

// A comparison is one run of all scripts.
type comparison struct {
	kafka    string          // address of a live broker, or ""
	policies map[bool]string // addresses of Fencepost by script.accept

	mu                        sync.Mutex // guards the fields below
	scripts, played, requests int
	knownDifferences          int // responses
}

// compareFile plays the scripts of one recording file.
func (c *comparison) compareFile(t *testing.T, file string, scripts []script) {
	recorded := load(t, file)
	fresh := recording{}
	t.Cleanup(func() {
		if *record && len(fresh) == len(scripts) {
			fresh.save(t, file, scripts)
		}
	})
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		if !slices.ContainsFunc(scripts, func(s script) bool { return s.name == name }) && !*record {
			t.Errorf("the recording has script %q, which no longer exists: update it with -record", name)
		}
	}
	for _, sc := range scripts {
		t.Run(sc.name, func(t *testing.T) {
			if file == "groups_rebalance" || file == "consumer_groups" { // waits for timeouts of groups
				tier.Need(t, tier.EndToEnd)
			}
			if slices.ContainsFunc(sc.steps, func(s step) bool { return s.timed }) {
				tier.Need(t, tier.EndToEnd)
			}
			if !sc.alone { // parallel scripts start after all others of the file
				t.Parallel()
			}
			want := recorded[sc.name]
			if c.kafka != "" {
				want = c.askKafka(t, sc, want)
				c.mu.Lock()
				fresh[sc.name] = want
				c.mu.Unlock()
			}
			c.compare(t, sc, want)
		})
	}
}

// maxAttempts is how often a script is started again because the live broker was too busy.
const maxAttempts = 5

// askKafka plays a script on the live Apache Kafka, and checks that the recording is still
// right.
func (c *comparison) askKafka(t *testing.T, sc script, recorded []response) []response {
	t.Helper()
	live, err := sc.play(c.kafka)
	for n := 1; n < maxAttempts && errors.Is(err, errMissingCoordinator); n++ {
		awaitAllCoordinators(t, c.kafka)
		live, err = sc.play(c.kafka)
	}
	if err != nil {
		t.Fatalf("Kafka: %v", err)
	}
	if *record {
		return live
	}
	if len(live) != len(recorded) {
		t.Fatalf("%d recorded responses, %d from the live Kafka: update the recording with -record", len(recorded), len(live))
	}
	for i := range live {
		if got, want := live[i].step+"\n"+live[i].String(), recorded[i].step+"\n"+recorded[i].String(); got != want {
			t.Errorf("step %d: the live Kafka returned another response than recorded; update it with -record\nlive:\n%srecorded:\n%s", i+1, got, want)
		}
	}
	return recorded
}

// compare plays a script on Fencepost and compares the responses with Kafka's.
func (c *comparison) compare(t *testing.T, sc script, kafka []response) {
	t.Helper()
	got, err := sc.play(c.policies[sc.accept])
	if err != nil {
		t.Errorf("fencepost: %v", err)
	}
	excused := 0
	for i, r := range got {
		if i >= len(kafka) || kafka[i].step != r.step {
			t.Fatalf("step %d, %s: Kafka's response is not recorded: use -record", i+1, r.step)
		}
		unlisted, listed := filterKnown(sc.name, r.step, diffResponses(kafka[i], r))
		if len(unlisted) > 0 {
			t.Errorf("%q, step %d: %s\n%s", sc.name, i+1, r.step, strings.Join(unlisted, "\n"))
		}
		if listed {
			excused++
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.played, c.requests, c.knownDifferences = c.played+1, c.requests+len(got), c.knownDifferences+excused
}

// filterKnown returns the mismatches that are not in the list of differences, and reports
// whether there were others.
func filterKnown(script, step string, all []mismatch) (unlisted []string, listed bool) {
	for _, d := range all {
		if isKnownDifference(script, step, d) {
			listed = true
		} else {
			unlisted = append(unlisted, d.String())
		}
	}
	return unlisted, listed
}

// A mismatch is one field that differs.
type mismatch struct{ path, kafka, ours string }

func (m mismatch) String() string {
	return fmt.Sprintf("  %s\n    kafka:     %s\n    fencepost: %s", m.path, m.kafka, m.ours)
}

// absent is the value of a field that a response does not show, because it is missing or has its
// default value.
const absent = "-"

// diffResponses compares two responses field by field.
func diffResponses(kafka, ours response) (all []mismatch) {
	if (kafka.missing == "") != (ours.missing == "") {
		return []mismatch{{"response", kafka.oneLine(), ours.oneLine()}}
	}
	k, o := kafka.fields(), ours.fields()
	both := maps.Clone(k)
	maps.Copy(both, o)
	for _, path := range slices.Sorted(maps.Keys(both)) {
		a, inKafka := k[path]
		b, inOurs := o[path]
		if !inKafka {
			a = absent
		}
		if !inOurs {
			b = absent
		}
		if a != b && !isBelow(path, all) {
			all = append(all, mismatch{path, a, b})
		}
	}
	return all
}

// isBelow reports whether a path is in a part that one side does not have at all.
func isBelow(path string, all []mismatch) bool {
	return slices.ContainsFunc(all, func(m mismatch) bool {
		return (m.kafka == present || m.ours == present) && strings.HasPrefix(path, m.path+".")
	})
}

func (r response) oneLine() string {
	return strings.Join(strings.Fields(strings.ReplaceAll(r.String(), "!", "")), " ")
}

func TestDiffResponses(t *testing.T) {
	of := func(parts ...responsePart) response { return response{parts: parts} }
	with := func(path string, value string) responsePart { return responsePart{path, []field{{"ErrorCode", value}}} }
	for _, c := range []struct {
		name        string
		kafka, ours response
		want        []mismatch
	}{
		{"equal", of(with("T[a]", "NONE")), of(with("T[a]", "NONE")), nil},
		{"a value", of(with("T[a]", "NONE")), of(with("T[a]", "UNKNOWN")), []mismatch{{"T[a].ErrorCode", "NONE", "UNKNOWN"}}},
		{"a field", of(with("T[a]", "NONE")), of(responsePart{path: "T[a]"}), []mismatch{{"T[a].ErrorCode", "NONE", absent}}},
		{"a part as a whole", of(with("T[a]", "NONE"), with("T[a].P[0]", "NONE")), of(with("T[b]", "NONE")), []mismatch{
			{"T[a]", present, absent}, {"T[b]", absent, present}}},
		{"no response", of(with("", "NONE")), response{missing: "closed"}, []mismatch{{"response", ". ErrorCode=NONE", "closed"}}},
		{"no response on either side", response{missing: "closed"}, response{missing: "no response"}, []mismatch{{"response", "closed", "no response"}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if d := cmp.Diff(c.want, diffResponses(c.kafka, c.ours), cmp.AllowUnexported(mismatch{})); d != "" {
				t.Errorf("-want +got\n%s", d)
			}
		})
	}
}
