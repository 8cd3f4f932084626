// Package google compares the built-in files of google/type with Google's own. It is a module of its own, because
// google.golang.org/genproto in the main go.mod would raise dozens of modules of each user.
package google

import (
	"io"
	"io/fs"
	"strings"
	"testing"

	"github.com/bufbuild/protocompile"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/testing/protocmp"
	"google.golang.org/protobuf/types/descriptorpb"

	// Google's own descriptors.
	_ "google.golang.org/genproto/googleapis/type/calendarperiod"
	_ "google.golang.org/genproto/googleapis/type/color"
	_ "google.golang.org/genproto/googleapis/type/date"
	_ "google.golang.org/genproto/googleapis/type/datetime"
	_ "google.golang.org/genproto/googleapis/type/dayofweek"
	_ "google.golang.org/genproto/googleapis/type/decimal"
	_ "google.golang.org/genproto/googleapis/type/expr"
	_ "google.golang.org/genproto/googleapis/type/fraction"
	_ "google.golang.org/genproto/googleapis/type/interval"
	_ "google.golang.org/genproto/googleapis/type/latlng"
	_ "google.golang.org/genproto/googleapis/type/localized_text"
	_ "google.golang.org/genproto/googleapis/type/money"
	_ "google.golang.org/genproto/googleapis/type/month"
	_ "google.golang.org/genproto/googleapis/type/phone_number"
	_ "google.golang.org/genproto/googleapis/type/postaladdress"
	_ "google.golang.org/genproto/googleapis/type/quaternion"
	_ "google.golang.org/genproto/googleapis/type/timeofday"
)

func openBuiltIn(name string) (io.ReadCloser, error) {
	text, ok := schema.BuiltInText(name)
	if !ok {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(strings.NewReader(text)), nil
}

func TestGoogleTypes(t *testing.T) {
	if got := protoregistry.GlobalFiles.NumFilesByPackage("google.type"); got != 17 {
		t.Errorf("the test has %d of Google's files, want 17", got)
	}
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(&protocompile.SourceResolver{Accessor: openBuiltIn})}
	protoregistry.GlobalFiles.RangeFilesByPackage("google.type", func(original protoreflect.FileDescriptor) bool {
		files, err := compiler.Compile(t.Context(), original.Path())
		if err != nil {
			t.Fatal(original.Path(), err)
		}
		got, want := protodesc.ToFileDescriptorProto(files[0]), protodesc.ToFileDescriptorProto(original)
		if diff := cmp.Diff(want, got, protocmp.Transform(), protocmp.IgnoreFields(new(descriptorpb.FileDescriptorProto), "options", "source_code_info")); diff != "" {
			t.Errorf("%s (-Google +built in):\n%s", original.Path(), diff)
		}
		return true
	})
}
