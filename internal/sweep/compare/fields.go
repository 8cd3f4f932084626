package compare

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// This file takes a row or a record apart.

// Fields has the values of one row by their paths, such as payload.items[0].sku. It has no null.
type Fields map[string]string

// A row has at most so many fields, at most so deep in JSON. The rest is not compared.
const (
	MaxFields = 1000
	maxDepth  = 32
)

// A fieldReader fills Fields.
type fieldReader struct {
	all   Fields
	clock Clock
}

// FieldsOf returns the fields of a row or a record, with AnyTime in place of each time.
func FieldsOf(kind SinkKind, r *Record, clock Clock) Fields {
	all := Fields{}
	all.read(kind, r, clock)
	return all
}

// read replaces the fields by those of a record. A loop reuses one map in that way, because a map is larger than a small record.
func (all Fields) read(kind SinkKind, r *Record, clock Clock) {
	clear(all)
	f := fieldReader{all, clock}
	if kind == TableSink {
		for _, cell := range r.Headers {
			if cell.Value != nil {
				f.addText(cell.Key, string(cell.Value), 0)
			}
		}
		return
	}
	if r.Key != nil {
		f.addText("key", string(r.Key), 0)
	}
	if r.Value != nil {
		f.addLine(string(r.Value))
	}
}

// FieldName returns the name by which --ignore and reports know a field, such as invoices.value.cents.
func FieldName(sink, path string) string {
	_, name := SplitSink(sink)
	return name + "." + path
}

// addLine adds the fields of a line, which may end with JSON, as in POST /charges {"cents": 437}.
// Each word before the JSON is a field of its own, because two runs may agree on some words and not on others.
func (f fieldReader) addLine(line string) {
	if !utf8.ValidString(line) {
		f.set("value", line)
		return
	}
	if i := strings.IndexAny(line, "{["); i >= 0 && f.addJSON("value", line[i:], 0) {
		line = line[:i]
	}
	isBreak := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune("|,;&/", r) }
	for i, word := range strings.FieldsFunc(f.clock.withoutTimes(line), isBreak) {
		f.set("word "+strconv.Itoa(i+1), word)
	}
}

// addText adds a text, or the JSON in it. PostgreSQL writes bytes as \x7b.
func (f fieldReader) addText(path, value string, depth int) {
	content := value
	if digits, isBytes := strings.CutPrefix(value, `\x`); isBytes {
		decoded, _ := hex.DecodeString(digits)
		content = string(decoded)
	}
	if !f.addJSON(path, content, depth) {
		f.set(path, f.clock.withoutTimes(value))
	}
}

// addJSON adds an object or an array, and reports whether the text is one.
func (f fieldReader) addJSON(path, content string, depth int) bool {
	content = strings.TrimSpace(content)
	if content == "" || content[0] != '{' && content[0] != '[' {
		return false
	}
	return withJSON(content, func(value any) { f.add(path, value, depth) })
}

// A jsonDecoder is reused, because a new one allocates more than a small record has.
type jsonDecoder struct {
	input   bytes.Buffer
	decoder *json.Decoder
	object  map[string]any
}

var jsonDecoders = sync.Pool{New: func() any {
	d := &jsonDecoder{}
	d.decoder = json.NewDecoder(&d.input)
	d.decoder.UseNumber()
	return d
}}

// withJSON calls use with the value of a text, if that is JSON. use must not keep the value.
func withJSON(content string, use func(value any)) (isJSON bool) {
	d := jsonDecoders.Get().(*jsonDecoder)
	d.input.Reset()
	d.input.WriteString(content)
	isJSON = json.Valid(d.input.Bytes())
	if isJSON {
		value, err := d.decode()
		if err != nil { // the decoder keeps that error
			return false
		}
		use(value)
	}
	jsonDecoders.Put(d)
	return isJSON
}

func (d *jsonDecoder) decode() (any, error) {
	if d.input.Bytes()[0] == '{' {
		clear(d.object)
		err := d.decoder.Decode(&d.object)
		return d.object, err
	}
	var value any
	err := d.decoder.Decode(&value)
	return value, err
}

func (f fieldReader) add(path string, value any, depth int) {
	if depth > maxDepth {
		return
	}
	switch v := value.(type) {
	case map[string]any:
		names := make([]string, 0, 16) // a constant size keeps it off the heap
		for name := range v {
			names = append(names, name)
		}
		slices.Sort(names)
		for _, name := range names {
			f.add(path+"."+name, v[name], depth+1)
		}
	case []any:
		if isTimeArray(v) {
			f.set(path, AnyTime)
			return
		}
		for i, item := range v {
			f.add(path+"["+strconv.Itoa(i)+"]", item, depth+1)
		}
	case string:
		f.addText(path, v, depth+1)
	case json.Number:
		f.set(path, f.clock.withoutTimes(v.String()))
	case bool:
		f.set(path, strconv.FormatBool(v))
	}
}

func (f fieldReader) set(path, value string) {
	if len(f.all) < MaxFields {
		f.all[path] = value
	}
}
