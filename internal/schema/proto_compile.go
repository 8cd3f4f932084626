package schema

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// A protoFile is a compiled .proto file.
type protoFile struct {
	protoreflect.FileDescriptor
	types        *dynamicpb.Types
	imports      *protoregistry.Files
	listsEntries bool // of maps, so that its message indexes count them
}

// A protoCompiler calls the stages of protocompile. The package that has its Compiler would add a millisecond to each start of a broker.
type protoCompiler struct {
	read    func(name string) (string, error)
	symbols linker.Symbols
	files   protoregistry.Files
	linked  map[string]linker.File // nil while the imports of a file are compiled

	listsEntries map[string]bool // see protoFile
}

// compileProto compiles a file. read returns the text of it and of its imports, or their descriptors in base64.
func compileProto(name string, read func(name string) (string, error)) (*protoFile, error) {
	c := &protoCompiler{read: read, linked: make(map[string]linker.File), listsEntries: make(map[string]bool)}
	file, err := c.compile(name)
	if err != nil {
		return nil, err
	}
	return &protoFile{file, dynamicpb.NewTypes(&c.files), &c.files, c.listsEntries[name]}, nil
}

func (c *protoCompiler) compile(name string) (file linker.File, err error) {
	file, begun := c.linked[name]
	if begun && file == nil {
		return nil, fmt.Errorf("the imports of %q have a cycle", name)
	} else if begun {
		return file, nil
	}
	c.linked[name] = nil
	if standard := standardFile(name); standard != nil {
		file, err = linker.NewFileRecursive(standard)
	} else {
		file, err = c.link(name)
	}
	if err != nil {
		return nil, err
	}
	c.linked[name] = file
	return file, c.files.RegisterFile(file)
}

// A missingImport is the error of read for a file that it does not have.
type missingImport struct{ error }

func (c *protoCompiler) link(name string) (linker.File, error) {
	content, err := c.read(name)
	if builtIn, ok := BuiltInText(name); ok && errors.As(err, new(missingImport)) {
		return c.linkText(name, builtIn)
	} else if err != nil {
		return nil, err
	}
	d := descriptorOf(content)
	if d == nil {
		return c.linkText(name, content)
	}
	d.Name, d.SourceCodeInfo, c.listsEntries[name] = &name, nil, true
	if _, err := c.compileImports(d, nil); err != nil {
		return nil, err
	}
	file, err := protodesc.NewFile(d, &c.files)
	if err != nil {
		return nil, err
	}
	return linker.NewFileRecursive(file)
}

func (c *protoCompiler) linkText(name, content string) (linker.File, error) {
	if err := checkDepth(content); err != nil {
		return nil, err
	}
	h := reporter.NewHandler(nil)
	tree, err := parser.Parse(name, strings.NewReader(content), h)
	if err != nil {
		return nil, err
	}
	entries := removeEntryOptions(tree)
	parsed, err := parser.ResultFromAST(tree, true, h)
	if err != nil {
		return nil, err
	}
	imports, err := c.compileImports(parsed.FileDescriptorProto(), tree)
	if err != nil {
		return nil, err
	}
	file, err := linker.Link(parsed, imports, &c.symbols, h)
	if err == nil {
		_, err = options.InterpretOptions(file, h)
	}
	if err == nil {
		err = file.ValidateOptions(h, &c.symbols)
	}
	if err == nil && len(entries) > 0 {
		restoreEntryOptions(parsed, entries)
		c.listsEntries[name] = true
		_, err = protodesc.NewFile(parsed.FileDescriptorProto(), &c.files) // it checks that they are entries of maps
	}
	return file, err
}

// compileImports compiles the imports of a file. tree is nil if there is no text.
func (c *protoCompiler) compileImports(d *descriptorpb.FileDescriptorProto, tree *ast.FileNode) (imports linker.Files, err error) {
	for _, name := range d.GetDependency() {
		imported, err := c.compile(name)
		if err != nil {
			return nil, atImport(tree, name, err)
		}
		imports = append(imports, imported)
	}
	return imports, nil
}

// atImport gives an error without a position that of an import.
func atImport(file *ast.FileNode, name string, err error) error {
	if _, ok := errors.AsType[reporter.ErrorWithPos](err); ok || file == nil {
		return err
	}
	i := slices.IndexFunc(file.Decls, func(d ast.FileElement) bool {
		statement, ok := d.(*ast.ImportNode)
		return ok && statement.Name.AsString() == name
	})
	return reporter.Error(file.NodeInfo(file.Decls[i]), err)
}

// descriptorOf returns the descriptor that a schema in base64 has, as most clients other than Java's send it. It returns nil for text.
func descriptorOf(content string) *descriptorpb.FileDescriptorProto {
	d := new(descriptorpb.FileDescriptorProto)
	if data, err := base64.StdEncoding.DecodeString(content); err != nil || (proto.UnmarshalOptions{RecursionLimit: MaxDepth}).Unmarshal(data, d) != nil {
		return nil
	}
	return d
}
