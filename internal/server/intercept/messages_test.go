package intercept

import (
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// fill gives each field a value, and writes into the memory that v already has.
func fill(v reflect.Value, with byte) {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		fill(v.Elem(), with)
	case reflect.Slice:
		if v.IsNil() {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		fill(v.Index(0), with)
	case reflect.Array:
		fill(v.Index(0), with)
	case reflect.Struct:
		if tags, ok := v.Addr().Interface().(*kmsg.Tags); ok {
			if tags.Len() == 0 {
				tags.Set(99, []byte{0})
			}
			tags.Each(func(_ uint32, value []byte) { value[0] = with })
			return
		}
		for i := range v.NumField() {
			fill(v.Field(i), with)
		}
	case reflect.String:
		v.SetString(string(rune(with)))
	case reflect.Bool:
	default:
		v.Set(reflect.ValueOf(with).Convert(v.Type()))
	}
}

// eachMessage calls test with a constructor of each request and response, all of whose fields have values.
func eachMessage(test func(filled func() any)) {
	for key := range int16(kmsg.MaxKey + 1) {
		if kmsg.RequestForKey(key) == nil {
			continue
		}
		for _, empty := range []any{kmsg.RequestForKey(key), kmsg.ResponseForKey(key)} {
			test(func() any {
				message := reflect.New(reflect.TypeOf(empty).Elem())
				fill(message, 'a')
				return message.Interface()
			})
		}
	}
}

func TestClone(t *testing.T) {
	eachMessage(func(filled func() any) {
		original := filled()
		copied := Clone(original)
		fill(reflect.ValueOf(original), 'b')
		if !reflect.DeepEqual(copied, filled()) {
			t.Errorf("the copy of a %T differs, or has changed with the original", original)
		}
	})
	all, none := Clone(&kmsg.MetadataRequest{}), Clone(&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}})
	if all.Topics != nil || none.Topics == nil {
		t.Errorf("got the topics %#v and %#v, want nil and empty", all.Topics, none.Topics)
	}
}

func TestFillNames(t *testing.T) {
	topics := 0
	eachMessage(func(filled func() any) {
		message := filled()
		eachTopic(reflect.ValueOf(message), func(_, name reflect.Value, _ *[16]byte) { name.SetZero(); topics++ })
		fillNames(message, func(id [16]byte) string { return string(id[:1]) })
		if !reflect.DeepEqual(message, filled()) {
			t.Errorf("a %T has not got its names back", message)
		}
	})
	if topics < 20 {
		t.Errorf("found %d kinds of topics with a name and an id, want at least 20", topics)
	}
}
