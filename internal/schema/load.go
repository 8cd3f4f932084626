package schema

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// Flags are the values of --schema and --key-schema.
type Flags struct{ Values, Keys []string }

// The help texts of the flags.
const (
	ValuesUsage = "`TOPIC=FILE`: the Avro, Protobuf or JSON schema of the values; repeatable"
	KeysUsage   = "`TOPIC=FILE`: the schema of the keys, or a type such as long; repeatable"
)

// Load reads the schemas. Relative paths are under dir. Without flags the Set is nil.
func Load(f Flags, dir string) (*Set, error) {
	if len(f.Values)+len(f.Keys) == 0 {
		return nil, nil
	}
	s := new(Set)
	for _, spec := range f.Values {
		if err := s.add(spec, false, dir); err != nil {
			return nil, fmt.Errorf("--schema: %w", err)
		}
	}
	for _, spec := range f.Keys {
		if err := s.add(spec, true, dir); err != nil {
			return nil, fmt.Errorf("--key-schema: %w", err)
		}
	}
	// Every new registry gives the same ids as this one.
	s, err := s.register(newStore())
	if err != nil {
		return nil, fmt.Errorf("--schema: %w", err)
	}
	return s, nil
}

func (s *Set) add(spec string, isKey bool, dir string) error {
	topic, file, _ := strings.Cut(spec, "=")
	file, bare := strings.CutPrefix(file, "bare:")
	if topic == "" || file == "" {
		return fmt.Errorf("invalid value %q: want TOPIC=FILE, such as orders=order.avsc or orders=order.proto:shop.Order", spec)
	}
	if s.Has(topic, isKey) {
		return fmt.Errorf("topic %q is given twice: want one schema for a topic", topic)
	}
	b := binding{topic: topic, isKey: isKey, name: file}
	if n, ok := numberOf(file); ok {
		b.codec = n
	} else if err := b.load(file, dir); err != nil {
		return err
	}
	if bare {
		b.source = nil
	}
	s.bindings = append(s.bindings, b)
	return nil
}

func (b *binding) load(file, dir string) error {
	message := ""
	if i := strings.LastIndex(file, ":"); i >= 0 && hasExtension(file[:i], ".proto") {
		file, message = file[:i], file[i+1:]
	}
	if b.name = file; !filepath.IsAbs(file) && dir != "" {
		file = filepath.Join(dir, file)
	}
	if hasExtension(file, ".proto") {
		return b.loadProto(file, message)
	}
	content, err := readJSON(file)
	if errors.Is(err, os.ErrNotExist) && !strings.ContainsAny(b.name, `./\`) {
		return fmt.Errorf("there is no file or type %q: want a file, or short, int, long, float or double; text needs no schema", b.name)
	} else if err != nil {
		return err
	}
	if !hasExtension(file, ".avsc") && isJSONSchema(content) {
		return b.loadJSON(file, content)
	}
	return b.loadAvro(file, content)
}

func hasExtension(file, extension string) bool {
	return strings.EqualFold(filepath.Ext(file), extension)
}

// readSchema returns the text of a file, however an editor saved it, and without comments.
func readSchema(file string) (string, error) {
	data, err := text.ReadFile(file, MaxSize)
	if err != nil {
		return "", err
	}
	content, err := text.Normalize(data)
	content = withoutComments(content) // they may have any encoding, as for protoc
	if err == nil {
		err = text.Check(content)
	}
	if err == nil && strings.TrimSpace(content) == "" {
		err = errors.New("the file is empty")
	}
	if err == nil {
		err = checkDepth(content)
	}
	return content, inFile(file, err)
}

// readJSON is readSchema for a file that must be JSON.
func readJSON(file string) (string, error) {
	content, err := readSchema(file)
	if err != nil {
		return "", err
	}
	return content, inFile(file, checkJSON(content))
}

func isRegular(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular()
}

func checkJSON(content string) error {
	at := text.JSONError(content, 0)
	if at == nil {
		return nil
	}
	return &text.Error{Line: at.Line, Problem: "invalid JSON: " + at.Problem + "; want an Avro schema, a JSON Schema, or a file that ends in .proto"}
}

// inFile returns err with the file and the line at its beginning.
func inFile(file string, err error) error {
	if at, ok := errors.AsType[*text.Error](err); ok {
		return fmt.Errorf("%s:%d: %s", file, at.Line, at.Problem)
	} else if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}
