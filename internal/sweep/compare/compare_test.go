package compare

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
)

func records(values ...string) (all []Record) {
	for _, v := range values {
		all = append(all, Record{Value: []byte(v)})
	}
	return all
}

func index(values ...string) *Index {
	var input []Input
	for _, r := range records(values...) {
		input = append(input, Input{Topic: "orders", Record: r})
	}
	return NewIndex(input)
}

// summary returns findings as: lost out o-1,o-2; duplicated out 3. A number stands for records without a name.
func summary(findings []Finding) string {
	var all []string
	for _, f := range findings {
		var names []string
		for _, s := range f.Subjects {
			names = append(names, s.Name)
		}
		if n := f.Records - len(f.Subjects); n > 0 {
			names = append(names, fmt.Sprint(n))
		}
		all = append(all, fmt.Sprintf("%s %s %s", f.Kind, f.Sink, strings.Join(names, ",")))
	}
	return strings.Join(all, "; ")
}

func uuid(r *rand.Rand) string {
	return fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", r.Uint32(), r.IntN(1<<16), r.IntN(1<<16), r.IntN(1<<16), r.Uint64()>>16)
}

func avro(id string, n int) string {
	return string(binary.AppendVarint(append(binary.AppendVarint([]byte{0, 0, 0, 0, 7}, int64(len(id))), id...), int64(n)))
}

// TestWords damages the outputs of programs that write ids, times and counters of their own. Each damage has to be named,
// and a restart alone must not be.
func TestWords(t *testing.T) {
	ids := map[string]func(r *rand.Rand, i int) string{
		"text":         func(_ *rand.Rand, i int) string { return fmt.Sprint("o-", i+1) },
		"number":       func(_ *rand.Rand, i int) string { return fmt.Sprint(1000 + i) },
		"small number": func(_ *rand.Rand, i int) string { return fmt.Sprint(1 + i) }, // like the cents of other records
		"uuid":         func(r *rand.Rand, _ int) string { return uuid(r) },
		"cyrillic":     func(_ *rand.Rand, i int) string { return fmt.Sprint("заказ", i) },
	}
	outputs := map[string]func(r *rand.Rand, id string, counter int) Record{
		"json": func(r *rand.Rand, id string, n int) Record {
			return records(fmt.Sprintf(`{"n":%d,"id":"%s","order":"%s","at":"10:%02d:%02d","note":"paid"}`, n, uuid(r), id, r.IntN(60), r.IntN(60)))[0]
		},
		"row": func(r *rand.Rand, id string, n int) Record {
			return records(fmt.Sprintf("%d|%s|%s", n, id, uuid(r)))[0]
		},
		"key": func(r *rand.Rand, id string, _ int) Record { return Record{Key: []byte(id), Value: []byte(uuid(r))} },
		"header": func(r *rand.Rand, id string, _ int) Record {
			return Record{Headers: []readback.Header{{Key: "order", Value: []byte(id)}}}
		},
		"avro": func(r *rand.Rand, id string, _ int) Record { return records(avro(id, 24+r.IntN(36)) + uuid(r))[0] },
		"protobuf": func(r *rand.Rand, id string, _ int) Record {
			return records(fmt.Sprintf("\n%c%s2$%s", len(id), id, uuid(r)))[0]
		},
	}
	for idName, newID := range ids {
		for outputName, output := range outputs {
			if idName == "cyrillic" && (outputName == "avro" || outputName == "protobuf") {
				continue // in binary data only ASCII counts
			}
			firstCount := 1
			if idName == "small number" {
				firstCount = 10 // a counter that equals the ids is a case of TestCompare
			}
			t.Run(idName+" in "+outputName, func(t *testing.T) {
				for seed := range uint64(20) {
					r := rand.New(rand.NewPCG(seed, 1))
					var all, input []string
					for i := range 24 {
						all = append(all, newID(r, i))
						input = append(input, fmt.Sprintf(`{"id": "%s", "cents": %d, "state": "%s"}`, all[i], 1+r.IntN(40), []string{"paid", "new"}[min(i, 1)]))
					}
					run := func(restartAt int, ids []string) Run {
						var out []Record
						for i, id := range ids {
							out = append(out, output(r, id, firstCount+i%restartAt))
						}
						return Run{"out": out}
					}
					reference, err := NewReference(Rules{Input: index(input...)}, run(100, all), run(100, all))
					if err != nil {
						t.Fatalf("seed %d: %v", seed, err)
					}
					lost, twice := r.IntN(12), 12+r.IntN(12)
					damaged := append(slices.Delete(slices.Clone(all), lost, lost+1), all[twice])
					for want, ids := range map[string][]string{"": all, fmt.Sprintf("lost out %s; duplicated out %s", all[lost], all[twice]): damaged} {
						if got := summary(reference.Compare(run(7, ids))); got != want {
							t.Fatalf("seed %d: got %q, want %q", seed, got, want)
						}
					}
				}
			})
		}
	}
}

func field(r *Record) ([]byte, bool) {
	id, _, ok := strings.Cut(string(r.Value), " ")
	return []byte(id), ok
}

func TestCompare(t *testing.T) {
	orders := index("o-1", "o-2", "o-10")
	all := records("o-1", "o-2", "o-10")
	byID := func(string) Part { return field }
	out := func(values ...string) Run { return Run{"out": records(values...)} }
	for _, c := range []struct {
		name      string
		rules     Rules
		good, run Run
		method    Method
		want      string
	}{
		{"an id is not found in a longer one", Rules{Input: orders}, Run{"out": all}, out("o-2", "o-10", "o-10"), ByWords, "lost out o-1; duplicated out o-10"},
		{"a prefix and another case", Rules{Input: orders}, out("INV-O-1", "INV-O-2"), out("INV-O-1"), ByWords, "lost out o-2"},
		{"a filter", Rules{Input: orders}, out("o-1"), out("o-1"), ByWords, ""},
		{"a record passes the filter", Rules{Input: orders}, out("o-1"), out("o-1", "o-2"), ByWords, "not expected out o-2"},
		{"two outputs for each input", Rules{Input: orders}, out("o-1", "o-1", "o-2", "o-2"), out("o-1", "o-1", "o-2"), ByWords, "lost out o-2"},
		{"other batches", Rules{Input: orders}, out("o-1 o-2", "o-10"), out("o-1", "o-2", "o-10"), ByWords, ""},
		{"binary input", Rules{Input: index(avro("o-1", 25), avro("o-2", 25))}, out("o-1", "o-2"), out("o-1"), ByWords, "lost out o-2"},
		{"a number in a uuid", Rules{Input: index("1005", "1006")}, out("1005", "1006"), out("1005 7c1e-1006-4f", "1006"), ByWords, ""},
		{"a counter like the ids", Rules{Input: index("1", "2", "3")}, out("1|1", "2|2", "3|3"), out("1|1", "1|2", "2|3"), ByWords, ""},
		{"a counter hides the name, but not the loss", Rules{Input: index("1", "2", "3")}, out("1|1", "2|2", "3|3"), out("1|2", "2|3"), ByWords, "lost out 1"},
		{"two events of each order", Rules{Input: index("o-1 new", "o-2 new", "o-3 new", "o-1 paid", "o-2 paid", "o-3 paid")},
			out("o-1", "o-2", "o-1", "o-2"), out("o-1", "o-2", "o-1"), ByWords, "lost out o-2"},
		{"ids that are quantities, too", Rules{Input: index("id=1 n=2", "id=2 n=1", "id=3 n=2")}, out("1|2", "2|1", "3|2"), out("2|1", "2|1", "3|2"), ByWords,
			"lost out 1; duplicated out 2"},
		{"two events of each numbered order", Rules{Input: index("1 new", "2 new", "3 new", "1 paid", "2 paid", "3 paid")},
			out("1", "2", "3", "1", "2", "3"), out("1", "3", "1", "2", "3"), ByWords, "lost out 2"},
		{"two topics with the same numbers", Rules{Input: NewIndex([]Input{{Topic: "a", Record: records("id=1")[0]}, {Topic: "b", Record: records("order=1")[0]}, {Topic: "a", Record: records("id=2")[0]}, {Topic: "b", Record: records("order=2")[0]}})},
			out("1", "1", "2", "2"), out("1", "1", "2"), ByWords, "lost out 2"},
		{"amounts are no ids beside words", Rules{Input: index("o-1 5", "o-2 7", "o-3 5", "o-1 7", "o-2 5", "o-3 7")},
			out("o-1 5", "o-2 7", "o-3 5"), out("o-1 5", "o-3 5"), ByWords, "lost out o-2"},
		{"a record at each start", Rules{Input: orders, Early: out("up")}, out("up", "o-1"), out("up", "up", "o-1"), ByWords, ""},
		{"only a record at each start", Rules{Input: orders, Early: out("up")}, out("up"), out("up", "up"), NotAtAll, ""},
		{"no word of the input", Rules{Input: orders}, out("x", "y"), out("z"), ByCount, "lost out 1"},
		{"a missing sink", Rules{Input: orders}, Run{"out": all}, Run{}, ByWords, "lost out o-1,o-2,o-10"},

		{"a dead letter", Rules{Input: orders}, Run{"out": all}, Run{"out": all[:1], "rejected": all[1:2]}, ByWords, "lost out o-10; moved out o-2"},
		{"a dead letter that is only counted", Rules{Input: orders}, out("x", "y"), Run{"out": records("x"), "rejected": all[:1]}, ByCount, "moved out 1"},
		{"the same without input", Rules{Input: index()}, out("x", "y"), Run{"out": all[:1], "x.DLT": all[:1]}, ByCount, "moved out 1"},
		{"and without a name for it", Rules{Input: index()}, out("x", "y"), Run{"out": all[:1], "rejected": all[:1]}, ByCount, "lost out 1"},
		{"a dead letter topic that is in use", Rules{Input: orders}, Run{"out": all[:2], "x.DLT": all[2:]}, Run{"out": all[:1], "x.DLT": all[1:]}, ByWords, "moved out o-2"},
		{"another output is no dead letter topic", Rules{Input: orders}, Run{"out": all[:2], "x": all[2:]}, Run{"out": all[:1], "x": all[1:]}, ByWords, "lost out o-2; not expected x o-2"},

		{"identities", Rules{Input: index(), Identity: byID}, out("a 1", "b 1", "c 1"), out("a 2", "c 2", "c 2"), ByIdentity, "lost out b; duplicated out c"},
		{"a further identity", Rules{Input: index(), Identity: byID}, out("a 1"), out("a 1", "b 1"), ByIdentity, "not expected out b"},
		{"new identities in each run", Rules{Input: index(), Identity: byID}, out("a 1", "b 1"), out("c 1", "d 1"), ByIdentity, ""},
		{"too few new identities", Rules{Input: index(), Identity: byID}, out("a 1", "b 1"), out("c 1", "c 1"), ByIdentity, "lost out 1; duplicated out c"},
		{"an identity that no output has", Rules{Input: orders, Identity: byID}, Run{"out": all}, Run{"out": all[1:]}, ByWords, "lost out o-1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			reference, err := NewReference(c.rules, c.good, c.good)
			if err != nil {
				t.Fatal(err)
			}
			if got, method := summary(reference.Compare(c.run)), reference.Sinks()[0].Method; got != c.want || method != c.method {
				t.Errorf("got %q by %s, want %q by %s", got, method, c.want, c.method)
			}
		})
	}
}

func TestLast(t *testing.T) {
	rules := Rules{Input: index(), Last: func(string) Part { return func(r *Record) ([]byte, bool) { return r.Value, r.Value != nil } }}
	long := func(n uint64) string { return string(binary.BigEndian.AppendUint64(nil, n)) }
	updates := func(pairs ...string) Run {
		var all []Record
		for pair := range slices.Chunk(pairs, 2) {
			if all = append(all, Record{Key: []byte(pair[0])}); pair[1] != "null" {
				all[len(all)-1].Value = []byte(pair[1])
			}
		}
		return Run{"out": all}
	}
	for _, c := range []struct {
		name      string
		good, run Run
		want      string
	}{
		{"other updates on the way", updates("a", "1", "a", "2"), updates("a", "2"), ""},
		{"numbers", updates("a", "10", "b", "9", "c", "1"), updates("a", "9", "b", "10"), "lost out a,c; duplicated out b"},
		{"longs", updates("a", long(256), "b", long(2)), updates("a", long(255), "b", long(3)), "lost out a; duplicated out b"},
		{"debits", updates("a", `{"sum": -20}`), updates("a", `{"sum": -30}`), "duplicated out a"},
		{"a balance that goes up and down", updates("a", "9", "a", "4"), updates("a", "9"), "not expected out a"},
		{"text", updates("a", "paid"), updates("a", "new"), "not expected out a"},
		{"a tombstone", updates("a", "1", "b", "1", "a", "null"), updates("a", "1", "b", "1"), "not expected out a"},
		{"rows", Run{Effects: records("ana|5", "bob|7")}, Run{Effects: records("bob|9", "ana|5")}, "duplicated (effects) bob"},
	} {
		t.Run(c.name, func(t *testing.T) {
			reference, err := NewReference(rules, c.good, c.good)
			if err != nil {
				t.Fatal(err)
			}
			if got := summary(reference.Compare(c.run)); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// A sum that is too great may have lost a refund.
func TestLastWithRefunds(t *testing.T) {
	rules := Rules{Input: index(`{"id": "o-1", "cents": 70}`, `{"id": "o-2", "cents": -50}`), Last: func(string) Part { return func(r *Record) ([]byte, bool) { return r.Value, true } }}
	good := Run{Effects: records("ana|20")}
	reference, err := NewReference(rules, good, good)
	if err != nil {
		t.Fatal(err)
	}
	if got := summary(reference.Compare(Run{Effects: records("ana|70")})); got != "not expected (effects) ana" {
		t.Errorf("got %q", got)
	}
}

func TestDisagreement(t *testing.T) {
	orders := index("o-1", "o-2")
	for _, c := range []struct {
		rules Rules
		a, b  []Record
		want  string
	}{
		{Rules{Input: orders}, records("o-1", "o-2"), records("o-1"), `"o-2" is in 1 records in one run and in 0 in the other`},
		{Rules{Input: orders}, records("o-1"), records("o-1", "o-2"), `"o-2" is in 0 records in one run and in 1 in the other`},
		{Rules{Input: orders}, nil, records("o-1"), "0 records in one run and 1 in the other"},
		{Rules{Input: orders}, records("x"), records("x", "x"), "1 records in one run and 2 in the other"},
		{Rules{Input: orders, Identity: func(string) Part { return field }}, records("a 1", "b 1"), records("a 1"), `"b" is in more records in one run than in the other`},
	} {
		_, err := NewReference(c.rules, Run{"out": c.a}, Run{"out": c.b})
		if d, ok := errors.AsType[*Disagreement](err); !ok || d.Sink != "out" || d.Detail != c.want {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}

func TestAborted(t *testing.T) {
	good := Run{"out": records("o-1", "o-2")}
	reference, err := NewReference(Rules{Input: index("o-1", "o-2", "o-3", "o-4", "o-5")}, good, good)
	if err != nil {
		t.Fatal(err)
	}
	const aborted = 1
	if got := reference.Effective(); !slices.Equal(got, []int{0, 1}) {
		t.Errorf("the effective records are %v", got)
	}
	if got := summary(reference.CompareAborted(good, aborted)); got != "not expected out o-2" {
		t.Errorf("a program that reads the record: %q", got)
	}
	if got := summary(reference.CompareAborted(Run{"out": records("o-1")}, aborted)); got != "" {
		t.Errorf("a program that does not: %q", got)
	}
}

func TestTrace(t *testing.T) {
	got := index("o-1", "o-2", "o-3", "o-4").Trace(Run{"a": records("o-1", "o-1", "o-2", "o-3"), "b": records("o-1", "o-2"), "empty": nil})
	if want := (Traces{None: []int{3}, One: 1}); got.One != want.One || !slices.Equal(got.None, want.None) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// FuzzCompare checks that a run never differs from itself, whatever its bytes are.
func FuzzCompare(f *testing.F) {
	f.Add("o-1 17", "o-2 18", avro("o-1", 25), `{"n":18}`)
	f.Fuzz(func(t *testing.T, in1, in2, out1, out2 string) {
		run := Run{"out": records(out1, out2)}
		reference, err := NewReference(Rules{Input: index(in1, in2)}, run, run)
		if err != nil {
			t.Fatal(err)
		}
		if got := summary(reference.Compare(run)); got != "" {
			t.Error(got)
		}
	})
}
