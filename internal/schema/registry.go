package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"
)

// A Registry is a schema registry in memory. It is safe for concurrent use.
type Registry struct {
	set   *Set
	store *store
}

// A store has the subjects of a registry.
type store struct {
	subjects *srfake.Registry
	decoders sync.Map // by the path of an id or a GUID, which never gets another schema

	spelling sync.Map // the first text of each Avro schema, by its fingerprint
	history  *history // nil unless the changes are saved

	mu   sync.Mutex
	size int               // of all requests in seen
	seen map[[32]byte]bool // the hashes of the requests that may have stored something
}

// NewRegistry returns a registry in which the schemas of s have the ids that Load gave them.
func NewRegistry(s *Set) *Registry {
	r := &Registry{s, newStore()}
	_, _ = s.register(r.store) // Load has done the same without an error
	return r
}

func newStore() *store {
	return &store{subjects: srfake.NewRegistry(), seen: make(map[[32]byte]bool)}
}

func (s *store) register(subject string, stored sr.Schema) (id, version int, err error) {
	stored.Schema = s.canonical(stored)
	id, version, err = s.subjects.RegisterSchema(subject, stored)
	if err == nil {
		s.saveRegistration(subject, stored, id)
	}
	return id, version, err
}

// Decode returns a key or a value as JSON in one line, if its schema is known and it fits.
func (r *Registry) Decode(topic string, isKey bool, data []byte) (plain []byte, ok bool) {
	if r == nil || data == nil {
		return nil, false
	}
	decode := r.store.decode
	if b := r.set.find(topic, isKey); b != nil {
		if body, ok := b.ownBody(data); ok {
			decode, data = b.codec.decode, body
		}
	}
	plain, err := decode(data)
	if err != nil {
		return nil, false
	}
	return plain, true
}

// ownBody returns data without its framing, if only the binding knows its type. That is so without framing, and for a client that
// has looked the schema up and counts the entries of maps.
func (b *binding) ownBody(data []byte) (body []byte, ok bool) {
	if b.source == nil {
		return data, true
	}
	if slices.Equal(b.index, b.countedIndex) {
		return nil, false
	}
	framing, _ := header.AppendEncode(nil, b.id, b.countedIndex)
	return bytes.CutPrefix(data, framing)
}

// DecodeRecord returns a record with its key and its value as JSON, as far as Decode knows them.
func (r *Registry) DecodeRecord(topic string, record readback.Record) readback.Record {
	if key, ok := r.Decode(topic, true, framed(record, "__key_schema_id", record.Key)); ok {
		record.Key = key
	}
	if value, ok := r.Decode(topic, false, framed(record, "__value_schema_id", record.Value)); ok {
		record.Value = value
	}
	return record
}

// framed returns data with its framing before it, if a serializer has put that in a header.
func framed(record readback.Record, name string, data []byte) []byte {
	for _, h := range slices.Backward(record.Headers) {
		if h.Key == name && data != nil {
			return slices.Concat(h.Value, data)
		}
	}
	return data
}

// EncodeRecord encodes the key and the value of a record if they are text and have a schema. Other bytes stay as they are, so that
// a test can write what it has encoded itself, or what is broken on purpose.
func (r *Registry) EncodeRecord(topic string, record readback.Record) (_ readback.Record, err error) {
	if r != nil && r.set.Has(topic, false) && isText(record.Value) {
		record.Value, _, err = r.set.Encode(topic, false, record.Value)
	}
	if r != nil && r.set.Has(topic, true) && isText(record.Key) && err == nil {
		record.Key, _, err = r.set.Encode(topic, true, record.Key)
	}
	return record, err
}

func isText(data []byte) bool {
	return len(data) > 0 && utf8.Valid(data) && !bytes.ContainsFunc(data, func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' })
}

// A decoder decodes what follows the id.
type decoder func(data []byte) ([]byte, error)

func (s *store) decode(data []byte) ([]byte, error) {
	id, guid, body, err := header.DecodeIDOrGUID(data)
	if err != nil {
		return nil, err
	}
	path := fmt.Sprint("/schemas/ids/", id)
	if guid != "" {
		path = "/schemas/guids/" + guid
	}
	d, known := s.decoders.Load(path)
	if !known {
		var stored sr.Schema
		if err := s.get(path, &stored); err != nil {
			return nil, err
		}
		d, _ = s.decoders.LoadOrStore(path, s.newDecoder(stored))
	}
	return d.(decoder)(body)
}

func (s *store) newDecoder(stored sr.Schema) decoder {
	var err error
	switch stored.Type {
	case sr.TypeJSON:
		return jsonCodec{}.decode
	case sr.TypeProtobuf:
		var file *protoFile
		if file, err = s.compile(stored); err == nil {
			return file.decode
		}
	default:
		var c *avroCodec
		if c, err = s.parse(stored); err == nil {
			return c.decode
		}
	}
	return func([]byte) ([]byte, error) { return nil, err }
}

// decode decodes a message that follows its index. Without an index, it is the first message of the file.
func (f *protoFile) decode(data []byte) ([]byte, error) {
	index, body, err := header.DecodeIndex(data, MaxDepth)
	var plain []byte
	if err == nil {
		plain, err = f.decodeAt(index, body)
	}
	if err != nil && mayLackIndex(data) {
		return f.decodeAt([]int{0}, data)
	}
	return plain, err
}

func (f *protoFile) decodeAt(index []int, body []byte) ([]byte, error) {
	m := f.messageAt(index)
	if m == nil {
		return nil, errors.New("there is no such message")
	}
	return protoCodec{m, f.types}.decode(body)
}

func (s *store) parse(stored sr.Schema) (*avroCodec, error) {
	src, err := s.resolve("", stored, make(map[sr.SchemaReference]*source))
	if err != nil {
		return nil, err
	}
	return parseAvro(src)
}

func (s *store) compile(stored sr.Schema) (*protoFile, error) {
	src, err := s.resolve(rootName, stored, make(map[sr.SchemaReference]*source))
	if err != nil {
		return nil, err
	}
	all := src.withImports()
	return compileProto(rootName, func(name string) (string, error) {
		for _, src := range all {
			if src.name == name {
				return src.text, nil
			}
		}
		return "", missingImport{fmt.Errorf("there is no reference for the import %q", name)}
	})
}

// resolve returns a schema with all that it refers to.
func (s *store) resolve(name string, stored sr.Schema, resolved map[sr.SchemaReference]*source) (*source, error) {
	src := &source{name: name, kind: stored.Type, text: stored.Schema}
	for _, ref := range stored.References {
		imported, begun := resolved[ref]
		if begun && imported == nil || len(resolved) > MaxImports {
			return nil, errImports
		}
		if !begun {
			resolved[ref] = nil
			var referenced sr.Schema
			err := s.get(fmt.Sprintf("/subjects/%s/versions/%d?deleted=true", url.PathEscape(ref.Subject), ref.Version), &referenced)
			if err == nil {
				imported, err = s.resolve(ref.Name, referenced, resolved)
			}
			if err != nil {
				return nil, err
			}
			resolved[ref] = imported
		}
		src.imports = append(src.imports, imported)
	}
	return src, nil
}

// get reads from the subjects, which have no other way to a schema by its id.
func (s *store) get(path string, v any) error {
	req, err := http.NewRequest(http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	response := s.do(req, nil)
	if response.Code != http.StatusOK {
		return fmt.Errorf("GET %s: status %d", path, response.Code)
	}
	return json.Unmarshal(response.Body.Bytes(), v)
}
