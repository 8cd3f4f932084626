package wire

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// errorCode is the code that the tests use.
var errorCode = kerr.NotLeaderForPartition.Code

// testdata/error_responses.txt has the error responses of all served versions to a request with two entries in each
// list. Versions with the same response are listed together. Zero fields are omitted.
func TestErrorResponse(t *testing.T) {
	var b strings.Builder
	for _, api := range APIs() {
		first, last := api.Min, ""
		flush := func(next int16) {
			if last != "" {
				fmt.Fprintf(&b, "%s v%d to v%d\n%s\n", api.Name, first, next-1, last)
			}
		}
		for v := api.Min; v <= api.Max; v++ {
			req := filled(kmsg.RequestForKey(api.Key))
			req.SetVersion(v)
			resp := roundTrip(t, ErrorResponse(roundTrip(t, req), errorCode, "message"))
			if text := formatFields(reflect.ValueOf(resp).Elem(), "  "); text != last {
				flush(v)
				first, last = v, text
			}
		}
		flush(api.Max + 1)
	}
	const file = "testdata/error_responses.txt"
	if *savedtext.Update {
		if err := os.WriteFile(file, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(strings.Split(string(want), "\n"), strings.Split(b.String(), "\n")); diff != "" {
		t.Errorf("error responses (-want +got); -update rewrites %s:\n%s", file, diff)
	}
}

// formatFields returns the fields of a message that are not zero: one line for those that are no
// lists, and the entries of each list below, indented.
func formatFields(v reflect.Value, indent string) string {
	var fields []string
	var lists strings.Builder
	for i := range v.NumField() {
		name, f := v.Type().Field(i).Name, v.Field(i)
		switch {
		case f.IsZero() || name == "Version" || name == "UnknownTags" || isDefault(f):
		case f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Struct && f.Len() > 0:
			for j := range f.Len() {
				fmt.Fprintf(&lists, "%s%s[%d]\n%s", indent, name, j, formatFields(f.Index(j), indent+"  "))
			}
		case name == "TopicID":
			fields = append(fields, fmt.Sprintf("%s=%x", name, f.Interface()))
		default:
			fields = append(fields, fmt.Sprintf("%s=%v", name, reflect.Indirect(f)))
		}
	}
	if len(fields) == 0 {
		return lists.String()
	}
	return indent + strings.Join(fields, " ") + "\n" + lists.String()
}

// isDefault reports whether a struct has its default values, such as the current leader in a
// Produce response.
func isDefault(v reflect.Value) bool {
	want, ok := reflect.New(v.Type()).Interface().(interface{ Default() })
	if !ok || v.Kind() != reflect.Struct {
		return false
	}
	want.Default()
	return reflect.DeepEqual(v.Interface(), reflect.ValueOf(want).Elem().Interface())
}

func TestErrorResponseWithoutMessage(t *testing.T) {
	resp := ErrorResponse(produceTwo(), errorCode, "").(*kmsg.ProduceResponse)
	if p := resp.Topics[0].Partitions[0]; p.ErrorCode != errorCode || p.ErrorMessage != nil {
		t.Errorf("got %+v, want no message", p)
	}
}

func TestErrorResponseWithoutTopics(t *testing.T) {
	for _, req := range []kmsg.Request{kmsg.NewPtrProduceRequest(), kmsg.NewPtrMetadataRequest(), kmsg.NewPtrListOffsetsRequest()} {
		req.SetVersion(req.MaxVersion())
		if got := partitionsIn(ErrorResponse(req, errorCode, "")); len(got) > 0 {
			t.Errorf("%T: the response names %v", req, got)
		}
	}
}

func TestErrorResponseTopics(t *testing.T) {
	eachServedVersion(t, func(t *testing.T, api API, v int16) {
		req := kmsg.RequestForKey(api.Key)
		req.SetVersion(v)
		req = roundTrip(t, filled(req))
		resp := roundTrip(t, ErrorResponse(req, errorCode, "why"))
		want := topicsIn(req)
		if api.Key == int16(kmsg.ListPartitionReassignments) {
			return // it repeats its topics without an error code
		}
		if !HasTopics(api.Key) {
			want = nil
		}
		if got := topicsIn(resp); !slices.Equal(got, want) || (len(got) > 0) != HasTopics(api.Key) {
			t.Errorf("the response names topics %v, want %v", got, want)
		}
		if !HasPartitions(api.Key) {
			return
		}
		if got, want := partitionsIn(resp), partitionsIn(req); !slices.Equal(got, want) || len(got) < 4 {
			t.Errorf("the response names %v, want %v", got, want)
		}
	})
}

// topicsIn returns the topics of a message, with and without partitions.
func topicsIn(msg any) []string { return topicsOf(structOf(msg)) }

func topicsOf(entry reflect.Value) (names []string) {
	for _, f := range partitionFields(entry.Type()) {
		list := entry.FieldByIndex(f.Index)
		for i := range list.Len() {
			if f.Name == "Groups" || f.Name == "Transactions" {
				names = append(names, topicsOf(list.Index(i))...)
			} else {
				names = append(names, topicName(list.Index(i)))
			}
		}
	}
	return names
}

func TestErrorResponseCodes(t *testing.T) {
	everyAPI(t, func(t *testing.T, newest kmsg.Request) {
		for v := range newest.MaxVersion() + 1 {
			req := roundTrip(t, withVersion(v, filled(kmsg.RequestForKey(newest.Key()))))
			for _, message := range []string{"why", ""} {
				resp := ErrorResponse(req, errorCode, message)
				if codes := codesIn(resp); count(codes, errorCode)+count(codes, 0) != len(codes) {
					t.Errorf("version %d has the codes %d, want only %d", v, codes, errorCode)
				}
				if req.Key() == int16(kmsg.DescribeLogDirs) && v < 3 {
					continue // Kafka returns no directory, and nothing else has a code
				}
				decoded := roundTrip(t, resp)
				if _, served := Lookup(req.Key()); served && count(codesIn(decoded), errorCode) == 0 {
					t.Errorf("version %d has no error code: %+v", v, decoded)
				}
			}
		}
	})
}

// codesIn returns every ErrorCode in a message.
func codesIn(msg any) []int16 { return codesOf(structOf(msg)) }

func codesOf(v reflect.Value) []int16 {
	var codes []int16
	for i := range v.NumField() {
		f := v.Field(i)
		switch {
		case v.Type().Field(i).Name == "ErrorCode":
			codes = append(codes, int16(f.Int()))
		case f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Struct:
			for j := range f.Len() {
				codes = append(codes, codesOf(f.Index(j))...)
			}
		}
	}
	return codes
}

func TestErrorResponseSharesNoMemory(t *testing.T) {
	req := metadataTwo()
	resp := ErrorResponse(req, errorCode, "why").(*kmsg.MetadataResponse)
	if *resp.Topics[0].Topic != "orders" {
		t.Fatalf("the response names %q", *resp.Topics[0].Topic)
	}
	req.Topics[0] = kmsg.MetadataRequestTopic{Topic: kmsg.StringPtr("other")}
	if *resp.Topics[0].Topic != "orders" {
		t.Error("the response changed with the request")
	}
}
