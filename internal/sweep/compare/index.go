package compare

import (
	"strconv"
	"strings"
	"sync"
)

// A tier is how well a word identifies an input record.
type tier uint8

const (
	unused tier = iota
	// distinct words are in one input record only, and are unlikely to be in an output by chance.
	distinct
	// numeric words are in one input record only, or are its id, but a counter, a time or a uuid may have them by chance.
	numeric
	// shared words are the rarest ones of a record that are in other records, too: the id of an order with two events.
	shared
	tiers
)

// A word is a word of the input.
type word struct {
	text    string // as the input spells it
	input   int32  // the first record that has it
	latest  int32  // the last one
	records int32  // how many have it
	tier    tier
}

// noWord is the name of an input record that no word tells from the others.
const noWord = -1

// An Index has the words by which outputs are traced to input records. It is never changed.
type Index struct {
	input     []Input
	words     []word           // in the order of the input
	ids       map[string]int32 // of the words that have a tier, in lower case
	bestWords []int32          // the best word of each input record, or noWord
	times     inputTimes

	common   map[string]bool   // the words that each of several records has, in lower case
	hexWords map[string]bool   // those of some records that have no tier only because they look like a number, such as "ada"
	firstOf  map[int]int       // see findEqual
	searched func() inputWords // of the first maxSearched records
	events   int               // the records that are no copies
	idField  string            // see LabelledBy; "" if a label goes by the input alone
}

// NewIndex finds the words of the input, which may be empty.
func NewIndex(input []Input) *Index {
	x := &Index{input: input, ids: make(map[string]int32, len(input)), bestWords: make([]int32, len(input)), firstOf: findEqual(input)}
	x.searched = sync.OnceValue(func() inputWords { return wordsOf(input[:min(len(input), maxSearched)]) })
	x.times = inputTimes{}
	var all []int32                 // the words of all records
	ends := make([]int, len(input)) // where the words of each record end in all
	var folded []byte
	for i := range input {
		if x.IsCopy(i) {
			ends[i] = len(all)
			continue
		}
		x.events++
		eachField(&input[i].Record, func(_ int, field []byte) {
			x.times.add(field)
			eachWord(field, func(text []byte) {
				folded = appendFolded(folded[:0], text)
				if id, isNewInRecord := x.add(folded, text, int32(i)); isNewInRecord {
					all = append(all, id)
				}
			})
		})
		ends[i] = len(all)
	}
	start := 0
	for i, end := range ends {
		x.bestWords[i] = x.rank(all[start:end])
		start = end
	}
	x.findNumberedIDs()
	for i, first := range x.firstOf {
		x.bestWords[i] = x.bestWords[first]
	}
	x.common, x.hexWords = map[string]bool{}, map[string]bool{}
	for text, id := range x.ids {
		if x.events > 1 && int(x.words[id].records) == x.events {
			x.common[text] = true
		}
		if x.words[id].tier == unused {
			if !x.common[text] && len(text) >= MinIDLength && isNumeric(text) && !strings.ContainsAny(text, "0123456789") {
				x.hexWords[text] = true
			}
			delete(x.ids, text)
		}
	}
	return x
}

// add counts a word of an input record, and reports whether it is new in this record.
func (x *Index) add(folded, text []byte, input int32) (id int32, isNew bool) {
	id, ok := x.ids[string(folded)]
	if !ok {
		id = int32(len(x.words))
		x.ids[string(folded)] = id
		x.words = append(x.words, word{text: string(text), input: input, latest: NoInput})
	}
	w := &x.words[id]
	if w.latest == input {
		return id, false
	}
	w.latest = input
	w.records++
	return id, true
}

// rank sets the tiers of the words of one record, and returns its best word.
func (x *Index) rank(ids []int32) (best int32) {
	rarest := int32(x.events) // the fewest records that share one of its words
	for _, id := range ids {
		if w := &x.words[id]; w.records > 1 && !isNumeric(w.text) {
			rarest = min(rarest, w.records)
		}
	}
	best = noWord
	for _, id := range ids {
		switch w := &x.words[id]; {
		case w.records == 1 && isNumeric(w.text):
			w.tier = numeric
		case w.records == 1:
			w.tier = distinct
		case w.records == rarest && int(rarest) < x.events && !isNumeric(w.text):
			w.tier = shared
		default:
			continue // such as the name of a JSON field, which all records have
		}
		if best == noWord || x.words[id].tier < x.words[best].tier {
			best = id
		}
	}
	return best
}

// Len returns the number of input records.
func (x *Index) Len() int { return len(x.input) }

// Input returns an input record.
func (x *Index) Input(i int) *Input { return &x.input[i] }

// Name returns the word that names an input record best, or its number.
func (x *Index) Name(i int) string {
	if id := x.bestWords[i]; id != noWord {
		return x.words[id].text
	}
	return "record " + strconv.Itoa(i+1)
}

// HasOwnWord reports whether an input record has a word that no other has. Only then can an output or a call name it.
func (x *Index) HasOwnWord(i int) bool {
	return x.bestWords[i] != noWord && x.words[x.bestWords[i]].tier != shared && !x.HasEqual(i)
}

// Find returns the input record that an identity belongs to, or NoInput.
func (x *Index) Find(id string) int {
	s := scanner{index: x}
	if seen := s.matches(&Record{Value: []byte(id)}); len(seen) > 0 {
		return int(x.words[seen[0].word].input)
	}
	return NoInput
}

// Traces sorts the input records by their outputs.
type Traces struct {
	None []int // the indexes of those in no sink
	One  int   // how many are once in each sink that has outputs
}

// Trace follows each input record into the outputs of a run, without a reference.
func (x *Index) Trace(run Run) (t Traces) {
	usedSinks := 0
	found := make([]bool, len(x.input))
	once := make([]int, len(x.input)) // how many sinks have exactly one output of each record
	for _, outputs := range run {
		if len(outputs) > 0 {
			usedSinks++
		}
		for input, n := range x.countOutputs(outputs) {
			if n > 0 {
				found[input] = true
			}
			if n == 1 {
				once[input]++
			}
		}
	}
	for i := range found {
		if x.IsCopy(i) { // the first record of its event has the outputs
			found[i], once[i] = found[x.firstOf[i]], once[x.firstOf[i]]
		}
		if !found[i] {
			t.None = append(t.None, i)
		} else if once[i] == usedSinks {
			t.One++
		}
	}
	return t
}

// countOutputs returns how many outputs of a sink each input record has. It goes by the record's word that is in the fewest
// outputs, because a word in many may be a constant of the program.
func (x *Index) countOutputs(outputs []Record) []int32 {
	counts := make([]int32, len(x.input))
	tally := x.tally(outputs)
	tier := x.bestTier(&tally)
	x.keepBestFields(&tally)
	for seen, n := range tally.counts {
		w := &x.words[seen.word]
		if w.tier != tier {
			continue
		}
		if counts[w.input] == 0 || n < counts[w.input] {
			counts[w.input] = n
		}
	}
	return counts
}
