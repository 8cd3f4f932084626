package compare

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file decides whether a sink outside the usual flow has a record: as a dead letter has it, or only as a log or a metric does.

// A Hold is how much of a record a sink has.
type Hold uint8

// The holds, the weakest first.
const (
	HasNothing Hold = iota
	HasOther        // records that may or may not be about it
	HasID
	HasMark  // its id, and the user says that the program has then given it up
	HasValue // also wrapped or encoded; or its id, if the sink is named like dead letters
)

// A Holder is a sink outside the usual flow that has a record.
type Holder struct {
	Sink string
	Has  Hold
}

// weakestHolder returns the holder with the weakest Hold among those of the input records. It skips the records without a holder.
func weakestHolder(inputs []int, holderOf func(int) Holder) (weakest Holder) {
	for _, input := range inputs {
		h := holderOf(input)
		if h.Has == HasNothing {
			continue
		}
		if weakest.Has == HasNothing || h.Has < weakest.Has {
			weakest = h
		}
	}
	return weakest
}

func stronger(a, b Holder) Holder {
	if b.Has > a.Has {
		return b
	}
	return a
}

// SideOutputs are the records of side sinks: those outside the usual flow, such as a topic of dead letters or an error log.
type SideOutputs struct {
	// SharesIDs says that several input records may have one id, as the requests about one order do.
	SharesIDs bool

	index   *Index
	givenUp []string
	records []sideOutput
	byWord  map[int32][]int // indexes of records
}

type sideOutput struct {
	sink    string
	record  Record
	texts   [][]byte // its fields, and what is encoded in them
	isNamed bool     // it has a word that only one input record has
}

// maxSuspected is the number of side outputs with one word among which a record is looked for.
const maxSuspected = 100

// NewSideOutputs indexes the records of some sinks. givenUp has the user's names of statuses and sinks.
func NewSideOutputs(x *Index, sinks Run, givenUp []string) *SideOutputs {
	all, scan := &SideOutputs{index: x, givenUp: givenUp, byWord: map[int32][]int{}}, scanner{index: x}
	hasBinary := len(sinks) > 0 && slices.ContainsFunc(x.input, func(in Input) bool { return isBinary(in.Value) })
	for _, sink := range slices.Sorted(maps.Keys(sinks)) {
		for _, r := range sinks[sink] {
			s := sideOutput{sink: sink, record: r}
			eachField(&r, func(_ int, field []byte) {
				s.texts = slices.Concat(s.texts, [][]byte{field}, decoded(field, hasBinary))
			})
			all.add(s, &scan)
		}
	}
	return all
}

// add appends a side output, and indexes it by the words of the input that it has.
func (all *SideOutputs) add(s sideOutput, scan *scanner) {
	position := len(all.records)
	for _, t := range s.texts {
		for _, seen := range scan.matches(&Record{Value: t}) {
			if all.index.words[seen.word].tier == distinct {
				s.isNamed = true
			}
			withWord := all.byWord[seen.word]
			if len(withWord) < maxSuspected && !slices.Contains(withWord, position) {
				all.byWord[seen.word] = append(withWord, position)
			}
		}
	}
	all.records = append(all.records, s)
}

var (
	hexText    = text.Regexp(`(?:[0-9a-fA-F]{2}){4,}`)
	base64Text = text.Regexp(`[A-Za-z0-9+/_-]{8,}`)
)

// decoded returns what a field has in hex or base64. Any long word decodes to some bytes, so those count only if the input is binary, too.
func decoded(field []byte, mayBeBinary bool) (all [][]byte) {
	add := func(data []byte, err error) {
		if err == nil && (mayBeBinary || !isBinary(data)) {
			all = append(all, data)
		}
	}
	for _, digits := range hexText().FindAll(field, -1) {
		add(hex.DecodeString(string(digits)))
	}
	for _, letters := range base64Text().FindAll(field, -1) {
		add(base64.RawStdEncoding.DecodeString(strings.NewReplacer("-", "+", "_", "/").Replace(string(letters))))
	}
	return all
}

// Holder returns the sink that has most of an input record.
func (all *SideOutputs) Holder(input int) (best Holder) {
	if len(all.records) == 0 {
		return best
	}
	x, record := all.index, &all.index.input[input].Record
	eachField(record, func(_ int, field []byte) {
		eachWord(field, func(word []byte) {
			id, ok := x.ids[string(appendFolded(nil, word))]
			if !ok || best.Has == HasValue {
				return
			}
			for _, i := range all.byWord[id] {
				s := &all.records[i]
				if s.hasValue(record, x) {
					best = stronger(best, Holder{s.sink, HasValue})
				} else if all.identifies(id, input, s) {
					best = stronger(best, all.byID(s))
				}
			}
		})
	})
	return best
}

// identifies reports whether a word of an input record shows that the side output s is about that record.
// A word such as its customer does not, because s may have it from another record.
func (all *SideOutputs) identifies(wordID int32, input int, s *sideOutput) bool {
	tier := all.index.words[wordID].tier
	if tier == distinct || wordID == all.index.bestWords[input] {
		return true
	}
	// The requests about one order share its id. That id counts unless s names a single request.
	return all.SharesIDs && tier == shared && !s.isNamed
}

// byID returns the holder for a side output that has only the id of a record. An id is enough in orders.dlq, but in a
// topic such as audit it may be only a log.
func (all *SideOutputs) byID(s *sideOutput) Holder {
	_, name := SplitSink(s.sink)
	isMarked := func(mark string) bool {
		return mark == name || slices.ContainsFunc(s.texts, func(t []byte) bool { return hasStatus(t, mark) })
	}
	switch {
	case slices.ContainsFunc(all.givenUp, isMarked):
		return Holder{s.sink, HasMark}
	case naming.IsForDeadLetters(name):
		return Holder{s.sink, HasValue}
	}
	return Holder{s.sink, HasID}
}

// hasStatus reports whether a text has a status as a whole word, or as several.
func hasStatus(field []byte, status string) bool {
	return hasWord(field, status) || strings.Contains(status, " ") && bytes.Contains(field, []byte(status))
}

// Any returns the strongest holder of all side outputs. It is for a missing record that no word names, so no id can be matched with it.
func (all *SideOutputs) Any() (best Holder) {
	for i := range all.records {
		h := all.byID(&all.records[i])
		if h.Has == HasID {
			h.Has = HasOther
		}
		best = stronger(best, h)
	}
	return best
}

// valueShare is the share of a record's own words that a copy of it has. A table of dead letters may leave a field out.
const valueShare = 0.75

// hasValue reports whether a side output has the value of a record, or most of the words in which that differs from others.
func (s *sideOutput) hasValue(r *Record, x *Index) bool {
	if isBinary(r.Value) {
		return slices.ContainsFunc(s.texts, func(t []byte) bool { return bytes.Contains(t, r.Value) })
	}
	own := map[string]bool{}
	for _, value := range FieldsOf(TopicSink, &Record{Value: r.Value}, Clock{}) {
		eachWord([]byte(value), func(word []byte) {
			if folded := string(appendFolded(nil, word)); !x.common[folded] && string(word) != AnyTime {
				own[folded] = true
			}
		})
	}
	words := len(own)
	for _, t := range s.texts {
		eachWord(t, func(word []byte) { delete(own, string(appendFolded(nil, word))) })
	}
	found := words - len(own)
	return words > 0 && float64(found) >= valueShare*float64(words)
}

// holderOf returns the holder of a missing subject. identity may be nil.
func (all *SideOutputs) holderOf(s Subject, identity func(sink string) Part) (h Holder) {
	if s.Input != NoInput {
		h = all.Holder(s.Input)
	}
	if s.Shared { // any event of the order may be the missing one
		for input := 0; input < min(all.index.Len(), maxSearched) && h.Has < HasValue; input++ {
			if all.index.Mentions(input, s.Name) {
				h = stronger(h, all.Holder(input))
			}
		}
	}
	if h.Has > HasNothing {
		return h
	}
	// With --identity, a side output may have the missing identity, and no word of the input.
	for i := range all.records {
		side := &all.records[i]
		if part := partOf(identity, side.sink); part != nil {
			if id, ok := part(&side.record); ok && string(id) == s.Name {
				return all.byID(side)
			}
		}
	}
	return h
}

// anyInput returns the best holder for a missing output that only a count shows.
func (all *SideOutputs) anyInput() Holder {
	var best Holder
	for input := 0; input < min(all.index.Len(), maxSearched) && best.Has < HasValue; input++ {
		best = stronger(best, all.Holder(input))
	}
	return cmp.Or(best, all.Any())
}
