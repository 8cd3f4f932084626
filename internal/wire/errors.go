package wire

import (
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrorName returns the name of an error code in Kafka, NONE for 0. ok is false if Kafka has
// no such code.
func ErrorName(code int16) (name string, ok bool) {
	if code == 0 {
		return "NONE", true
	}
	err := kerr.TypedErrorForCode(code)
	switch {
	case err == nil || err.Code != code: // for an unknown code kerr returns UNKNOWN_SERVER_ERROR
		return "", false
	case err == kerr.NotLeaderForPartition:
		return "NOT_LEADER_OR_FOLLOWER", true // renamed in Kafka 2.6
	}
	return err.Message, true
}

// ErrorText returns the name of an error code, or "error 999" if Kafka has no such code.
func ErrorText(code int16) string {
	if name, ok := ErrorName(code); ok {
		return name
	}
	return fmt.Sprintf("error %d", code)
}

// WithThrottle returns a copy of a response with throttle_time_ms.
func WithThrottle(resp kmsg.Response, millis int32) kmsg.Response {
	c := clone(structOf(resp)).Addr().Interface().(kmsg.Response)
	if t, ok := c.(kmsg.SetThrottleResponse); ok {
		t.SetThrottle(millis)
	}
	return c
}

// FirstError returns the first error code of a response that is not 0, else 0. The response
// may be of any API.
func FirstError(resp kmsg.Response) int16 { return firstErrorIn(reflect.ValueOf(resp)) }

func firstErrorIn(v reflect.Value) (code int16) {
	switch v.Kind() {
	case reflect.Pointer:
		return firstErrorIn(v.Elem())
	case reflect.Struct:
		if f := v.FieldByName("ErrorCode"); f.IsValid() {
			code = int16(f.Int())
		}
		for i := 0; i < v.NumField() && code == 0; i++ {
			code = firstErrorIn(v.Field(i))
		}
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() == reflect.Struct && code == 0; i++ {
			code = firstErrorIn(v.Index(i))
		}
	}
	return code
}
