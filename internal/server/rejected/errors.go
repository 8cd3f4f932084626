package rejected

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxText is the longest message that is kept, in characters.
const maxText = 200

// succeeded reports whether a response has no error. It needs no reflection for Produce and Fetch, which are most requests.
func succeeded(resp kmsg.Response) bool {
	switch resp := resp.(type) {
	case *kmsg.ProduceResponse:
		for i := range resp.Topics {
			for j := range resp.Topics[i].Partitions {
				if resp.Topics[i].Partitions[j].ErrorCode != 0 {
					return false
				}
			}
		}
		return true
	case *kmsg.FetchResponse:
		for _, p := range wire.FetchResults(resp) {
			if p.ErrorCode != 0 {
				return false
			}
		}
		return resp.ErrorCode == 0
	}
	return wire.FirstError(resp) == 0
}

// A responseError is the error of a response, or of one of its entries.
type responseError struct {
	code    int16
	subject []string // such as: topic "orders"
	message string
}

func (e responseError) describe(client string) string {
	line := strings.Join(append(slices.Clip(e.subject), fmt.Sprintf("client %.*q", maxText, client)), ", ")
	if e.message != "" {
		line += fmt.Sprintf(": %.*s", maxText, text.Printable(e.message))
	}
	return line
}

// errorsIn returns the first error with each code.
func errorsIn(req kmsg.Request, resp kmsg.Response) []responseError {
	return appendErrors(nil, reflect.ValueOf(resp).Elem(), appendSubject(nil, reflect.ValueOf(req).Elem()))
}

func appendErrors(all []responseError, entry reflect.Value, subject []string) []responseError {
	subject = appendSubject(subject, entry)
	if code := entry.FieldByName("ErrorCode"); code.IsValid() && code.Int() != 0 {
		e := responseError{int16(code.Int()), subject, stringField(entry, "ErrorMessage")}
		if !slices.ContainsFunc(all, func(known responseError) bool { return known.code == e.code }) {
			all = append(all, e)
		}
	}
	for i := range entry.NumField() {
		list := entry.Field(i)
		if list.Kind() != reflect.Slice || list.Type().Elem().Kind() != reflect.Struct {
			continue
		}
		for j := range list.Len() {
			all = appendErrors(all, list.Index(j), subject)
		}
	}
	return all
}

// nameFields has the fields that name what a request or an entry is about, with the word for each.
var nameFields = [][2]string{
	{"Group", "group"}, {"GroupID", "group"}, {"TransactionalID", "transactional id"}, {"TransactionID", "transactional id"},
	{"Topic", "topic"}, {"ResourceName", "resource"}, {"User", "user"},
}

func appendSubject(subject []string, entry reflect.Value) []string {
	subject = slices.Clip(subject) // other entries share it
	for _, field := range nameFields {
		name := stringField(entry, field[0])
		if name == "" {
			continue
		}
		if part := fmt.Sprintf("%s %.*q", field[1], maxText, name); !slices.Contains(subject, part) {
			subject = append(subject, part)
		}
	}
	if partition := entry.FieldByName("Partition"); partition.Kind() == reflect.Int32 {
		subject = append(subject, fmt.Sprintf("partition %d", partition.Int()))
	}
	return subject
}

// stringField returns "" if the field is absent or null.
func stringField(entry reflect.Value, name string) string {
	if field := reflect.Indirect(entry.FieldByName(name)); field.Kind() == reflect.String {
		return field.String()
	}
	return ""
}
