// Package schema turns JSON into Avro and Protobuf and back, and serves a schema registry with Confluent's REST API.
//
// A Set has the schemas that the user gave for topics. A Registry has those, and the ones that clients register. The package
// knows no broker and no file of records.
package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/sr"
)

// A codec converts between JSON and the bytes of one schema, without the registry's framing.
type codec interface {
	encode(plain []byte) ([]byte, error)
	// decode returns JSON in one line. Equal data gives equal JSON.
	decode(data []byte) ([]byte, error)
}

// A source is a schema as the registry stores it.
type source struct {
	name    string // by which others import it, and its subject then
	kind    sr.SchemaType
	text    string
	imports []*source
}

// A binding is the schema of the keys or the values of a topic.
type binding struct {
	topic  string
	isKey  bool
	name   string // for messages: the file or the numeric type
	codec  codec
	source *source // nil without framing
	index  []int   // of a Protobuf message in its file
	id     int

	countedIndex []int // the index with the entries of maps, as generated classes write it
}

func (b *binding) subject() string {
	if b.isKey {
		return b.topic + "-key"
	}
	return b.topic + "-value"
}

// A Set has the schemas of topics. It does not change. A nil Set is empty.
type Set struct{ bindings []binding }

func (s *Set) all() []binding {
	if s == nil {
		return nil
	}
	return s.bindings
}

func (s *Set) find(topic string, isKey bool) *binding {
	i := slices.IndexFunc(s.all(), func(b binding) bool { return b.topic == topic && b.isKey == isKey })
	if i < 0 {
		return nil
	}
	return &s.bindings[i]
}

// Has reports whether the keys or the values of a topic have a schema.
func (s *Set) Has(topic string, isKey bool) bool { return s.find(topic, isKey) != nil }

// NeedsRegistry reports whether records are encoded with the id of their schema.
func (s *Set) NeedsRegistry() bool {
	return slices.ContainsFunc(s.all(), func(b binding) bool { return b.source != nil })
}

// IsFramed reports whether the keys or the values of a topic are encoded with the id of their schema.
func (s *Set) IsFramed(topic string) bool {
	return slices.ContainsFunc(s.all(), func(b binding) bool { return b.topic == topic && b.source != nil })
}

// Topics returns the topics that have a schema, each once.
func (s *Set) Topics() (topics []string) {
	for _, b := range s.all() {
		if !slices.Contains(topics, b.topic) {
			topics = append(topics, b.topic)
		}
	}
	return topics
}

// Rename returns the same schemas, with the same ids, for other topics.
func (s *Set) Rename(rename func(topic string) string) *Set {
	renamed := slices.Clone(s.all())
	for i := range renamed {
		renamed[i].topic = rename(renamed[i].topic)
	}
	return &Set{renamed}
}

// register registers the schemas and their imports, and returns a Set that encodes with the ids which they got.
func (s *Set) register(in *store) (*Set, error) {
	versions := make(map[*source]int)
	var add func(subject string, src *source) (id int, err error)
	add = func(subject string, src *source) (id int, err error) {
		stored := sr.Schema{Type: src.kind, Schema: src.text}
		for _, imported := range src.imports {
			if versions[imported] == 0 {
				if _, err := add(imported.name, imported); err != nil {
					return 0, err
				}
			}
			stored.References = append(stored.References, sr.SchemaReference{Name: imported.name, Subject: imported.name, Version: versions[imported]})
		}
		if id, versions[src], err = in.register(subject, stored); err != nil {
			return 0, fmt.Errorf("subject %q: %w", subject, err)
		}
		return id, nil
	}
	registered := slices.Clone(s.all())
	for i, b := range registered {
		if b.source == nil {
			continue
		}
		id, err := add(b.subject(), b.source)
		if err != nil {
			return nil, err
		}
		registered[i].id = id
	}
	return &Set{registered}, nil
}

// header reads and writes the registry's framing: a zero, the id, and for Protobuf the index of the message.
var header sr.ConfluentHeader

// Encode returns the bytes of a key or a value that is given as JSON, and the JSON that Registry.Decode returns for them.
// A string needs no quotes. Data that another registry has framed gets this one's id. Null, and data without a schema, stay as they are.
func (s *Set) Encode(topic string, isKey bool, data []byte) (encoded, plain []byte, err error) {
	return s.encode(topic, isKey, data, (*binding).body)
}

// EncodeBinary is Encode for a value that is encoded already. It never takes the bytes for JSON, such as the Avro long 24 for "0".
func (s *Set) EncodeBinary(topic string, data []byte) (encoded, plain []byte, err error) {
	return s.encode(topic, false, data, (*binding).binaryBody)
}

func (s *Set) encode(topic string, isKey bool, data []byte, bodyOf func(*binding, []byte) ([]byte, error)) (encoded, plain []byte, err error) {
	b := s.find(topic, isKey)
	if b == nil || data == nil {
		return data, data, nil
	}
	body, err := bodyOf(b, data)
	if err == nil {
		plain, err = b.codec.decode(body)
	}
	if err != nil {
		part := "value"
		if isKey {
			part = "key"
		}
		return nil, nil, fmt.Errorf("the %s does not fit %s: %w", part, b.name, err)
	}
	encoded = []byte{} // an empty Protobuf message is no tombstone
	if b.source != nil {
		encoded, _ = header.AppendEncode(nil, b.id, b.index)
	}
	return append(encoded, body...), plain, nil
}

// binaryBody returns data that is encoded already, without framing.
func (b *binding) binaryBody(data []byte) ([]byte, error) {
	if b.source == nil {
		return data, nil
	}
	_, body, err := header.DecodeID(data)
	if err != nil {
		return nil, errors.New("it is not in the registry's framing: for bytes without that framing, put bare: before the file")
	}
	if b.index != nil && !b.lacksIndex(body) {
		_, body, err = header.DecodeIndex(body, MaxDepth)
	}
	return body, err
}

// body returns the encoded data without framing.
func (b *binding) body(data []byte) ([]byte, error) {
	if _, _, err := header.DecodeID(data); err == nil { // JSON does not begin with a zero
		return b.binaryBody(data)
	}
	if b.isBare(data) {
		return data, nil
	}
	body, err := b.fromText(data)
	switch {
	case err == nil || len(data) == 0 || isText(data):
		return body, err
	case b.source == nil:
		return data, nil // the error of decoding it says more
	}
	return nil, errors.New("it is neither JSON nor in the registry's framing: for bytes without that framing, put bare: before the file")
}

// isBare reports whether data is already encoded, for a schema without framing. Text is not, because any four letters would be an int.
func (b *binding) isBare(data []byte) bool {
	// A Protobuf message that begins with a string in field 1 begins with a line feed, and the rest may be letters.
	_, isProto := b.codec.(protoCodec)
	if b.source != nil || isText(data) && !(isProto && data[0] == '\n') {
		return false
	}
	_, err := b.codec.decode(data)
	return err == nil
}

// fromText encodes JSON, or a string without its quotes.
func (b *binding) fromText(data []byte) ([]byte, error) {
	err := json.Unmarshal(data, new(json.RawMessage))
	if err != nil {
		err = fmt.Errorf("invalid JSON: %w", err)
	} else if checkDepth(string(data)) != nil {
		err = errDepth
	} else {
		var body []byte
		if body, err = b.codec.encode(data); err == nil {
			return body, nil
		}
	}
	// A broken object is not meant as a string.
	trimmed := bytes.TrimSpace(data)
	isObjectOrList := bytes.HasPrefix(trimmed, []byte("{")) || bytes.HasPrefix(trimmed, []byte("["))
	if utf8.Valid(data) && !isObjectOrList {
		quoted, _ := json.Marshal(string(data))
		if body, err := b.codec.encode(quoted); err == nil {
			return body, nil
		}
	}
	return nil, err
}

func (b *binding) lacksIndex(body []byte) bool {
	if !mayLackIndex(body) {
		return false
	}
	_, err := b.codec.decode(body)
	return err == nil
}

// withImports returns all schemas that s needs, each once and after its own imports, and then s.
func (s *source) withImports() (all []*source) {
	var visit func(*source)
	visit = func(s *source) {
		for _, imported := range s.imports {
			if !slices.Contains(all, imported) {
				visit(imported)
			}
		}
		all = append(all, s)
	}
	visit(s)
	return all
}
