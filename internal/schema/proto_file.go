package schema

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/reporter"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// A protoFile is a compiled .proto file.
type protoFile struct {
	protoreflect.FileDescriptor
	types *dynamicpb.Types
}

// compileProto compiles a file. read returns the text of it and of its imports, or their descriptors in base64.
func compileProto(name string, read func(name string) (string, error)) (*protoFile, error) {
	resolver := protocompile.ResolverFunc(func(name string) (protocompile.SearchResult, error) {
		content, err := read(name)
		if err != nil {
			return protocompile.SearchResult{}, err
		}
		if d := descriptorOf(content); d != nil {
			d.Name = &name
			return protocompile.SearchResult{Proto: d}, nil
		}
		return protocompile.SearchResult{Source: strings.NewReader(content)}, checkDepth(content, true)
	})
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(resolver), MaxParallelism: 1}
	compiled, err := compiler.Compile(context.Background(), name)
	if err != nil {
		return nil, err
	}
	files := new(protoregistry.Files)
	var add func(protoreflect.FileDescriptor)
	add = func(f protoreflect.FileDescriptor) {
		if _, err := files.FindFileByPath(f.Path()); err == nil || files.RegisterFile(f) != nil {
			return
		}
		for i := range f.Imports().Len() {
			add(f.Imports().Get(i).FileDescriptor)
		}
	}
	add(compiled[0])
	return &protoFile{compiled[0], dynamicpb.NewTypes(files)}, nil
}

// descriptorOf returns the descriptor that a schema in base64 has, as most clients other than Java's send it. It returns nil for text.
func descriptorOf(content string) *descriptorpb.FileDescriptorProto {
	d := new(descriptorpb.FileDescriptorProto)
	if data, err := base64.StdEncoding.DecodeString(content); err != nil || (proto.UnmarshalOptions{RecursionLimit: MaxDepth}).Unmarshal(data, d) != nil {
		return nil
	}
	return d
}

// A protoLoader reads a .proto file and its imports from the disk.
type protoLoader struct {
	root    string             // the path of the first file
	paths   map[string]string  // by the name in the import
	sources map[string]*source // likewise
}

// rootName is the name of a file that nothing imports. Its real name may be that of an import from another directory.
const rootName = "schema.fencepost.proto"

func (b *binding) loadProto(file, message string) error {
	l := protoLoader{file, map[string]string{rootName: file}, make(map[string]*source)}
	content, err := readSchema(file)
	if err != nil {
		return err
	}
	l.sources[rootName] = &source{kind: sr.TypeProtobuf, text: content}
	compiled, err := compileProto(rootName, l.read)
	if at, ok := errors.AsType[reporter.ErrorWithPos](err); ok {
		problem := strings.ReplaceAll(at.Unwrap().Error(), rootName, filepath.Base(file))
		return fmt.Errorf("%s:%d: %s", l.paths[at.GetPosition().Filename], at.GetPosition().Line, problem)
	} else if err != nil {
		return inFile(file, err)
	}
	if b.index, err = findMessage(compiled, message); err != nil {
		return inFile(file, err)
	}
	b.codec, b.source = protoCodec{messageAt(compiled, b.index), compiled.types}, l.link(compiled)
	return nil
}

// read looks for an import next to the first file, and then in each directory above it. The compiler calls it for one file at a time.
func (l *protoLoader) read(name string) (string, error) {
	if src := l.sources[name]; src != nil {
		return src.text, nil
	}
	if len(l.sources) > MaxImports {
		return "", errImports
	}
	if isStandardImport(name) {
		return "", fmt.Errorf("there is no standard import %q", name)
	}
	path, err := filepath.Abs(l.root)
	for dir := filepath.Dir(path); err == nil && dir != path; path, dir = dir, filepath.Dir(dir) {
		file := filepath.Join(dir, name)
		if _, err := os.Stat(file); err != nil {
			continue
		}
		content, err := readSchema(file)
		l.paths[name], l.sources[name] = file, &source{name: name, kind: sr.TypeProtobuf, text: content}
		return content, err
	}
	return "", fmt.Errorf("the import %q is not in the directory of %s, or in one above it", name, filepath.Base(l.root))
}

// link returns the source of a file with those of its imports, or nil for a standard import.
func (l *protoLoader) link(f protoreflect.FileDescriptor) *source {
	src := l.sources[f.Path()]
	if src == nil || src.imports != nil {
		return src
	}
	for i := range f.Imports().Len() {
		if imported := l.link(f.Imports().Get(i).FileDescriptor); imported != nil {
			src.imports = append(src.imports, imported)
		}
	}
	return src
}

// isStandardImport reports whether a file comes with protoc. Every client has those, so they need no reference.
func isStandardImport(name string) bool { return strings.HasPrefix(name, "google/protobuf/") }
