package spec

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/recordfile"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// An Input is what a program gets. It is never changed.
type Input struct {
	Index   *compare.Index   // of the records as people read them
	Records []compare.Record // the same as they are sent
	Topics  []string         // in the user's order
	// Describe names the records from one index up to another, for the timeline.
	Describe func(from, to int) string

	Files []File // in the order of the flags
	Order *Order // nil if the files are fed side by side
	// sources has the origin of each record. It is nil for a single file, so that the memory of a large one is freed.
	sources []inputRecord
}

// A File is what one --input flag names.
type File struct{ Topic, Name string }

// FileOf returns the index of a record's file.
func (in *Input) FileOf(record int) int {
	if in.sources == nil {
		return 0
	}
	return in.sources[record].flag
}

// Len returns the number of records.
func (in *Input) Len() int { return len(in.Records) }

// Thirds returns how many records the first n thirds have, counted from FirstHit. The first third is never empty.
func (in *Input) Thirds(n int) int {
	first := in.FirstHit()
	return min(in.Len(), first+max(1, (in.Len()-first)*n/3))
}

// An inputRecord points to a record of an input file. Copies of millions of records would need more than recordfile.Memory has reserved.
type inputRecord struct {
	file  *recordfile.File
	flag  int // an index of Input.Files
	index int
	at    float64 // the share of its topic's records that come before it
}

// readInput reads the input files. The records of their topics alternate, so that each wave has some of each topic.
func (p *Program) readInput(schemas *schema.Set, notice func(string)) (*Input, error) {
	files, byTopic, err := p.readFiles(schemas, notice)
	if err != nil {
		return nil, err
	}
	var all []inputRecord
	for _, topic := range p.inputTopics() {
		for i, r := range byTopic[topic] {
			r.at = float64(i) / float64(len(byTopic[topic]))
			all = append(all, r)
		}
	}
	if len(byTopic) > 1 {
		slices.SortStableFunc(all, func(a, b inputRecord) int { return cmp.Compare(a.at, b.at) })
	}
	return p.newInput(files, all), nil
}

func (p *Program) newInput(files []File, all []inputRecord) *Input {
	in := &Input{Topics: p.inputTopics(), Files: files, Records: make([]compare.Record, len(all))}
	if len(files) > 1 {
		in.sources = all
	}
	// The timestamps are the same in every run, so that records are in the same windows.
	start := time.Now().Truncate(time.Millisecond).Add(-time.Duration(len(all)) * time.Millisecond)
	plain := make([]compare.Input, len(all))
	for i, r := range all {
		sent := r.file.Records[r.index]
		sent.Timestamp = cmp.Or(sent.Timestamp, start.Add(time.Duration(i)*time.Millisecond))
		in.Records[i] = sent
		plain[i] = compare.Input{Topic: files[r.flag].Topic, Record: r.file.Plain[r.index], Line: r.file.Lines[r.index]}
	}
	p.setIndex(in, compare.NewIndex(plain))
	return in
}

func (p *Program) setIndex(in *Input, x *compare.Index) {
	in.Index = x
	in.Describe = func(from, to int) string { return phrase.DescribeInput(x, from, to, len(p.Last) > 0) }
}

// LabelledBy returns the same program with the labels that its outputs give its records, see compare.Index.LabelledBy.
func (s *Spec) LabelledBy(outputs compare.Run) *Spec {
	x := s.Input.Index.LabelledBy(outputs)
	if x == s.Input.Index {
		return s
	}
	other := *s
	other.Input = new(*s.Input)
	s.setIndex(other.Input, x)
	return &other
}

// InputHash returns a text that changes with the topics, keys, values and headers of the input, or with the routes of the requests.
func (s *Spec) InputHash() string {
	if s.Input.Len() == 0 && s.RequestFile == nil {
		return ""
	}
	hash := sha256.New()
	for i := 0; s.RequestFile != nil && i < len(s.RequestFile.Requests); i++ { // not their contents, which have secrets
		fmt.Fprintln(hash, s.RequestFile.Requests[i].Route)
	}
	for i := range s.Input.Len() {
		r := s.Input.Index.Input(i)
		fmt.Fprintf(hash, "%q %q %q %q\n", r.Topic, r.Key, r.Value, r.Headers)
	}
	return hex.EncodeToString(hash.Sum(nil)[:8])
}

func (p *Program) readFiles(schemas *schema.Set, notice func(string)) (files []File, byTopic map[string][]inputRecord, _ error) {
	byTopic = make(map[string][]inputRecord)
	memory := &recordfile.Memory{Limit: process.OwnMemory()}
	for _, spec := range p.Inputs {
		topic, name, _ := strings.Cut(spec, "=")
		if topic == "" || name == "" {
			return nil, nil, fmt.Errorf("invalid --input %q: want TOPIC=FILE, such as orders=orders.jsonl", spec)
		}
		file, err := recordfile.ReadWith(name, recordfile.Options{Key: p.InputKey, KeySeparator: p.KeySeparator, Format: p.InputFormat, Schemas: schemas, Topic: topic, Memory: memory})
		if err != nil {
			return nil, nil, fmt.Errorf("--input: %w", err)
		}
		if len(file.Records) == 0 {
			return nil, nil, fmt.Errorf("--input: %s has no records: want one value in each line", name)
		}
		if n := len(file.Names); n > 1 {
			notice(fmt.Sprintf("%s: the report counts each file as a line, from %q (line 1) to %q (line %d)", name, file.Names[0], file.Names[n-1], n))
		}
		if file.Note != "" {
			notice(file.Note)
		}
		for i := range file.Records {
			byTopic[topic] = append(byTopic[topic], inputRecord{file: file, flag: len(files), index: i})
		}
		files = append(files, File{topic, name})
	}
	return files, byTopic, nil
}

// UnitOf returns the input record that a difference is about, or compare.NoInput.
func (s *Spec) UnitOf(d compare.Difference) int {
	if d.Input == compare.NoInput && d.Field != "" {
		return s.Input.Index.Find(d.Name)
	}
	return d.Input
}

// InputWords returns the words of the input records, or of the requests.
func (s *Spec) InputWords() compare.Words {
	words := compare.Words{}
	for i := range s.Input.Len() {
		words.Add(&s.Input.Index.Input(i).Record)
	}
	if s.RequestFile != nil {
		words.Add(&compare.Record{Value: []byte(strings.Join(s.RequestFile.Texts(), " "))})
	}
	return words
}

// RequestsAsInput returns a record with the words of each request.
func (s *Spec) RequestsAsInput() (all []compare.Input) {
	for _, request := range s.RequestFile.Texts() {
		all = append(all, compare.Input{Record: compare.Record{Value: []byte(request)}})
	}
	return all
}

// MayHaveBackground reports whether the program has an input, and has not been watched for what it writes without that.
func (s *Spec) MayHaveBackground() bool {
	return s.Background == nil && (s.Input.Len() > 0 || s.RequestFile != nil)
}

// maxObjects is the number of records that JSONObjects returns.
const maxObjects = 200

// JSONObjects returns the first values of a topic that are JSON objects.
func (in *Input) JSONObjects(topic string) (values [][]byte) {
	for i := 0; i < in.Len() && len(values) < maxObjects; i++ {
		if in.Index.Input(i).Topic == topic && in.IsJSONObject(i) {
			values = append(values, in.Index.Input(i).Record.Value)
		}
	}
	return values
}

// IsJSONObject reports whether a record is a JSON object, or a schema has encoded it from one.
func (in *Input) IsJSONObject(i int) bool { return isJSONObject(in.Index.Input(i).Record.Value) }

func isJSONObject(value []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(value), []byte("{")) && json.Valid(value)
}

// HasJSON reports whether each topic has JSON objects, and whether any of them is sent in the encoding of a schema.
func (s *Spec) HasJSON() (hasJSON, isEncoded bool) {
	for _, topic := range s.Input.Topics {
		objects := s.Input.JSONObjects(topic)
		if len(objects) == 0 {
			return false, false
		}
		sent, err := s.EncodeValue(topic, objects[0])
		if err != nil {
			return false, false // it was saved in its encoding, and its JSON does not lead back there
		}
		isEncoded = isEncoded || !isJSONObject(sent)
	}
	return s.Input.Len() > 0, isEncoded
}

// EncodeValue returns the bytes that an input record has for a value in JSON. It fails if that does not fit the schema of the topic.
func (s *Spec) EncodeValue(topic string, value []byte) ([]byte, error) {
	encoded, _, err := s.schemas.Encode(topic, false, value)
	return encoded, err
}
