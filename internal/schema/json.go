package schema

import (
	"bytes"
	"encoding/json"
	"strings"
)

// jsonCodec is the codec of a JSON Schema. It does not validate.
type jsonCodec struct{}

func (jsonCodec) encode(plain []byte) ([]byte, error) { return compact(plain) }
func (jsonCodec) decode(data []byte) ([]byte, error)  { return compact(data) }

// isJSONSchema reports whether valid JSON is a JSON Schema, and not an Avro schema.
func isJSONSchema(content string) bool {
	var keywords map[string]json.RawMessage
	_ = json.Unmarshal([]byte(content), &keywords)
	if string(keywords["type"]) == `"record"` {
		return false
	}
	for _, name := range []string{"$schema", "$id", "$ref", "properties", "oneOf", "anyOf", "allOf"} {
		if keywords[name] != nil {
			return true
		}
	}
	return string(keywords["type"]) == `"object"`
}

func compact(data []byte) ([]byte, error) {
	var b bytes.Buffer
	err := json.Compact(&b, data)
	return b.Bytes(), err
}

// parseJSON keeps all digits of numbers.
func parseJSON(data []byte) (v any, err error) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	err = d.Decode(&v)
	return v, err
}

// appendJSON appends a value of parseJSON.
func appendJSON(b []byte, v any) []byte {
	buffer := bytes.NewBuffer(b)
	e := json.NewEncoder(buffer)
	e.SetEscapeHTML(false)
	_ = e.Encode(v)
	return bytes.TrimSuffix(buffer.Bytes(), []byte("\n"))
}

// pathAt returns the names of the fields that are open at the end of the beginning of some JSON, joined by dots.
func pathAt(beginning string) string {
	type level struct {
		isObject bool
		name     string // of the field whose value has not ended
	}
	levels := []level{{}}
	for d := json.NewDecoder(strings.NewReader(beginning)); ; {
		token, err := d.Token()
		if err != nil {
			break
		}
		top := &levels[len(levels)-1]
		switch name, isString := token.(string); {
		case token == json.Delim('{') || token == json.Delim('['):
			levels = append(levels, level{isObject: token == json.Delim('{')})
		case token == json.Delim('}') || token == json.Delim(']'):
			levels = levels[:len(levels)-1]
			levels[len(levels)-1].name = ""
		case isString && top.isObject && top.name == "":
			top.name = name
		default:
			top.name = ""
		}
	}
	var names []string
	for _, l := range levels {
		if l.name != "" {
			names = append(names, l.name)
		}
	}
	return strings.Join(names, ".")
}
