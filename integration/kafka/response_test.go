package kafka

import (
	"encoding/hex"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A response lists the fields of a response in a form that can be compared and recorded.
type response struct {
	step    string // name
	missing string // "connection closed" or "no response", if there is no response
	parts   []responsePart
}

// A responsePart is one struct of a response without its nested structs. Fields with a
// default value other than 0 are left out.
type responsePart struct {
	path   string // "" is the response itself
	fields []field
}

type field struct{ name, value string }

// fields returns all fields by path.
func (r response) fields() map[string]string {
	all := map[string]string{}
	if r.missing != "" {
		all["response"] = r.missing
	}
	for _, p := range r.parts {
		for at := p.path; at != ""; at = parentPath(at) {
			all[at] = present
		}
		for _, f := range p.fields {
			all[dotted(p.path, f.name)] = f.value
		}
	}
	return all
}

// parentPath returns the path of the part that contains this one.
func parentPath(path string) string {
	if i := strings.LastIndexByte(path, '['); i > 0 {
		path = path[:i]
	}
	return path[:strings.LastIndexByte(path, ']')+1]
}

// present is the value of a part by itself.
const present = "there"

func dotted(path, name string) string {
	return strings.Trim(path+"."+name, ".")
}

// describe converts a kmsg response. Names and IDs become those of the script.
func (s *scriptState) describe(words string, resp kmsg.Response, err error) response {
	r := response{step: words}
	if err != nil {
		r.missing = err.Error()
		return r
	}
	f := responseWriter{state: s, out: &r, seen: map[string]int{}}
	f.addStruct("", reflect.ValueOf(resp).Elem())
	r.parts = withoutEmpty(r.parts)
	return r
}

// A responseWriter adds the parts of a kmsg response to a response.
type responseWriter struct {
	state *scriptState
	out   *response
	seen  map[string]int // entries of lists by path
}

// addStruct adds a struct and the structs in it. Nested structs that have only default
// values are left out, but entries of lists are not.
func (f *responseWriter) addStruct(path string, v reflect.Value) {
	at := len(f.out.parts)
	f.out.parts = append(f.out.parts, responsePart{path: path})
	var fields []field
	defaults := defaultsOf(v)
	for i := range v.NumField() {
		name := v.Type().Field(i).Name
		switch value := v.Field(i); {
		case name == "Version" && path == "" || name == "UnknownTags" || v.Type().Field(i).Anonymous:
		case isNested(value):
			f.addNested(dotted(path, name), value, defaults.Field(i))
		case name == "RecordBatches", name == "Records" && value.Kind() == reflect.Slice:
			fields = append(fields, field{name, summarizeRecords(value.Bytes(), value.IsNil())})
			f.addBatches(dotted(path, name), value.Bytes())
		default:
			if text, shown := f.formatField(name, value, defaults.Field(i)); shown {
				fields = append(fields, field{name, text})
			}
		}
	}
	f.out.parts[at].fields = fields
}

// withoutEmpty removes parts without fields that only contain other parts.
func withoutEmpty(all []responsePart) (some []responsePart) {
	for i, p := range all {
		if len(p.fields) > 0 || i+1 == len(all) || p.path != "" && !strings.HasPrefix(all[i+1].path, p.path+".") {
			some = append(some, p)
		}
	}
	return some
}

// isNested reports whether a field is a struct or a list of structs.
func isNested(v reflect.Value) bool {
	t := v.Type()
	if t.Kind() == reflect.Slice || t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t.Kind() == reflect.Struct
}

func (f *responseWriter) addNested(path string, v, def reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if !reflect.DeepEqual(v.Interface(), def.Interface()) {
			f.addStruct(path, v)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			f.addStruct(path, v.Elem())
		}
	default:
		f.addList(path, v)
	}
}

// addList adds the entries of a list, each with a key such as the topic's name. The keys make
// the comparison independent of the order, and of how a topic's partitions are grouped.
func (f *responseWriter) addList(path string, v reflect.Value) {
	for _, i := range f.sortedIndices(v) {
		about, key := f.key(v.Index(i), i)
		where := fmt.Sprintf("%s[%s]", path, key)
		f.seen[where]++
		if n := f.seen[where]; n > 1 && !onlyGroupsPartitions(v.Index(i)) {
			where = fmt.Sprintf("%s[%s, again %d]", path, key, n-1)
		}
		at := len(f.out.parts)
		f.addStruct(where, v.Index(i))
		entry := &f.out.parts[at] // the path has this field
		entry.fields = slices.DeleteFunc(entry.fields, func(f field) bool { return f.name == about })
	}
}

// onlyGroupsPartitions reports whether an entry has nothing but a list of partitions.
func onlyGroupsPartitions(v reflect.Value) bool {
	return v.FieldByName("Partitions").IsValid() && !v.FieldByName("ErrorCode").IsValid()
}

// keyFields are the fields that identify an entry of a list. The first one that exists is
// used.
var keyFields = []string{
	"Topic", "Partition", "ApiKey", "ResourceName", "Name", "Key", "NodeID", "Group", "GroupID", "SubtopologyID", "MemberID", "TransactionalID", "ProducerID", "Dir", "TopicID",
}

// key returns the field that identifies an entry and its value, or else the entry's index.
func (f *responseWriter) key(v reflect.Value, i int) (about, value string) {
	for _, name := range keyFields {
		key := v.FieldByName(name)
		switch {
		case !key.IsValid() || key.Kind() == reflect.Pointer && key.IsNil():
			continue
		case name == "TopicID" && v.FieldByName("Topic").IsValid(): // use the topic name instead
			continue
		case name == "Topic" && key.Kind() == reflect.String && key.String() == "" && v.FieldByName("TopicID").IsValid():
			name, key = "TopicID", v.FieldByName("TopicID") // versions with topic IDs
		case name == "ApiKey":
			return name, kmsg.NameForKey(int16(key.Int()))
		}
		text, _ := f.formatField(name, key, reflect.Value{})
		return name, strings.Trim(text, `"`)
	}
	return "", strconv.Itoa(i)
}

// formatField returns a field's value as text, and whether to show it.
func (f *responseWriter) formatField(name string, v, def reflect.Value) (text string, shown bool) {
	if def.IsValid() && isDefault(v, def) && !strings.HasSuffix(name, "ErrorCode") {
		return "", false
	}
	if show, ok := ignoredFields[name]; ok && show.format != nil {
		text = show.format(f.state, v)
		return text, text != ""
	}
	return f.state.show(name, v), true
}

// isDefault reports whether a value is the field's default, unless that is the number 0.
func isDefault(v, def reflect.Value) bool {
	if v.CanInt() && def.Int() == 0 {
		return false
	}
	if v.Kind() == reflect.Slice {
		return v.Len() == 0
	}
	return reflect.DeepEqual(v.Interface(), def.Interface())
}

func (s *scriptState) show(name string, v reflect.Value) string {
	switch {
	case strings.HasSuffix(name, "ErrorCode"):
		return codeName(int16(v.Int()))
	case v.Kind() == reflect.Pointer && v.IsNil():
		return "null"
	case v.Kind() == reflect.Pointer:
		return s.show(name, v.Elem())
	case v.Kind() == reflect.String:
		text := deniedRequest.ReplaceAllString(s.hidePrefix(v.String()), "Request (any) needs")
		return strconv.Quote(timeOfDay.ReplaceAllString(text, "(time)"))
	case v.CanInt():
		return strconv.FormatInt(v.Int(), 10)
	}
	if b, ok := v.Interface().([]byte); ok {
		return hex.EncodeToString(b)
	}
	return s.hidePrefix(strings.ReplaceAll(fmt.Sprint(v.Interface()), " ", ","))
}

// timeOfDay matches a timestamp in a text.
var timeOfDay = regexp.MustCompile(`-?[0-9]{13,19}`)

// deniedRequest matches the request in the message of a denial. Kafka prints it with its connection.
var deniedRequest = regexp.MustCompile(`^Request .* needs`)

func codeName(code int16) string {
	if code == 0 {
		return "NONE"
	}
	if err, ok := kerr.ErrorForCode(code).(*kerr.Error); ok {
		return err.Message
	}
	return strconv.Itoa(int(code))
}

// defaultsOf returns a struct of the same type with default values.
func defaultsOf(v reflect.Value) reflect.Value {
	fresh := reflect.New(v.Type())
	if m := fresh.MethodByName("Default"); m.IsValid() {
		m.Call(nil)
	}
	return fresh.Elem()
}
