package schema

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"
)

type avroCodec struct {
	schema *avro.Schema
	root   *avro.SchemaNode
	types  avroTypes

	hasEmptyItems bool
}

func newAvroCodec(s *avro.Schema) *avroCodec {
	c := &avroCodec{schema: s, root: s.Root(), types: make(avroTypes)}
	c.types.add(c.root)
	c.hasEmptyItems = c.types.hasEmptyItems(c.root, make(map[*avro.SchemaNode]bool))
	return c
}

// parseAvro parses a schema whose imports define the types that it names.
func parseAvro(src *source) (c *avroCodec, err error) {
	var cache avro.SchemaCache
	var parsed *avro.Schema
	for _, s := range src.withImports() {
		if err := checkDepth(s.text); err != nil {
			return nil, err
		}
		if parsed, err = cache.Parse(s.text); err != nil {
			return nil, err
		}
	}
	return newAvroCodec(parsed), nil
}

func (b *binding) loadAvro(file, content string) error {
	l := avroLoader{begun: []string{filepath.Clean(file)}}
	parsed, err := l.parse(file, content)
	if err != nil {
		return err
	}
	if len(l.begun) > 1 {
		content = parsed.String() // with the types of the other files, so that clients need no references
	}
	b.codec, b.source = newAvroCodec(parsed), &source{kind: sr.TypeAvro, text: content}
	return nil
}

// An avroLoader takes the types that a schema only names from the other .avsc files in its directory.
type avroLoader struct {
	cache avro.SchemaCache
	begun []string // files
}

func (l *avroLoader) parse(file, content string) (*avro.Schema, error) {
	for {
		parsed, err := l.cache.Parse(content)
		if err == nil {
			return parsed, nil
		}
		_, quoted, isUnknown := strings.Cut(strings.Replace(err.Error(), "unknown primitive ", "unknown type ", 1), "unknown type ")
		if !isUnknown {
			return nil, fmt.Errorf("%s: invalid Avro schema: %w", file, avroError(err))
		}
		name, _ := strconv.Unquote(quoted)
		other, otherContent := l.find(filepath.Dir(file), name)
		if other == "" {
			return nil, fmt.Errorf("%s: unknown type %s: no .avsc file in its directory defines it", file, quoted)
		}
		if l.begun = append(l.begun, other); len(l.begun) > MaxImports {
			return nil, inFile(file, errImports)
		}
		if _, err := l.parse(other, otherContent); err != nil {
			return nil, err
		}
	}
}

// find returns a file that is not parsed yet, and whose outermost type has a name, with or without its namespace.
func (l *avroLoader) find(dir, name string) (file, content string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		file := filepath.Join(dir, entry.Name())
		if !hasExtension(file, ".avsc") || !entry.Type().IsRegular() && entry.Type() != os.ModeSymlink || slices.Contains(l.begun, file) {
			continue
		}
		var outermost struct{ Name, Namespace string }
		content, err := readSchema(file)
		if err == nil && json.Unmarshal([]byte(content), &outermost) == nil && strings.HasSuffix("."+outermost.Namespace+"."+outermost.Name, "."+name) {
			return file, content
		}
	}
	return "", ""
}

func (c *avroCodec) encode(plain []byte) ([]byte, error) {
	v, err := parseJSON(plain)
	if err != nil {
		return nil, err
	}
	// With their tags, unions keep the branch that the JSON chose.
	var native any
	if err := c.schema.DecodeJSON(appendJSON(nil, c.types.fromPlain(c.root, "", v)), &native, avro.TaggedUnions(), avro.RejectUnknownKeys()); err != nil {
		return nil, avroError(err)
	}
	data, err := c.schema.Encode(native)
	return data, avroError(err)
}

func (c *avroCodec) decode(data []byte) ([]byte, error) {
	if c.hasEmptyItems && len(data) > maxWithEmptyItems {
		return nil, errEmptyItems
	}
	var native any
	rest, err := c.schema.Decode(data, &native, avro.TaggedUnions())
	if err != nil {
		return nil, avroError(err)
	} else if len(rest) > 0 {
		return nil, errors.New("there are more bytes after the data")
	}
	tagged, err := c.schema.EncodeJSON(native, avro.TaggedUnions())
	if err != nil {
		return nil, avroError(err)
	}
	v, err := parseJSON(tagged)
	if err != nil {
		return nil, err
	}
	return c.types.appendPlain(nil, c.root, "", v), nil
}

// avroError returns an error of the library without its prefix, and without an offset in JSON that the user has not written.
func avroError(err error) error {
	if err == nil {
		return nil
	}
	problem := strings.NewReplacer("avro: ", "", "avro json: ", "").Replace(err.Error())
	if trimmed, ok := strings.CutSuffix(strings.TrimRight(problem, "0123456789"), " at offset "); ok {
		problem = trimmed
	}
	return errors.New(problem)
}
