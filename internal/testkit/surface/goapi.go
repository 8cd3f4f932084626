package main

import (
	"fmt"
	"go/constant"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
)

// goSurface returns what a program can write with the root package, kafkatest and virtual.
//
// Many public types are aliases of internal ones. apidiff does not look into the types of other packages, and reports a type that
// moves between internal packages as a change. So a line here names a type by the way to it, as a user does:
//
//	Verdict.Topics: []_                  _ is a type of this module
//	Verdict.Topics[].Name: string        [] is an element
//	Broker.Verdict(2) is Query           (2) is the second parameter
//	Broker.Verdict()#1 is Verdict        ()#1 is the first result
//	Query{Wait}                          the field is allowed in a literal
func goSurface(t *tree) ([]string, error) {
	dirs := []string{"."}
	for _, dir := range []string{"./kafkatest", "./virtual"} {
		if _, err := os.Stat(filepath.Join(t.dir, dir)); err == nil { // early releases lack it
			dirs = append(dirs, dir)
		}
	}
	packages, err := loadPackages(t, dirs)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(packages, func(a, b *types.Package) int { return strings.Compare(a.Path(), b.Path()) }) // the root first
	a := goAPI{root: packages[0], brief: t.brief}
	for _, p := range packages {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				a.object(o)
			}
		}
	}
	return a.lines, nil
}

// loadPackages compiles packages and reads their types.
func loadPackages(t *tree, dirs []string) (packages []*types.Package, err error) {
	out, err := t.goCommand("list", append([]string{"-export", "-deps", "-f", "{{.ImportPath}} {{.DepOnly}} {{.Export}}"}, dirs...)...)
	if err != nil {
		return nil, err
	}
	exports := map[string]string{}
	open := func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) }
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", open)
	for _, line := range splitLines(out) {
		path, rest, _ := strings.Cut(line, " ")
		depOnly, file, _ := strings.Cut(rest, " ")
		exports[path] = file
		if depOnly == "true" {
			continue
		}
		p, err := compiled.Import(path)
		if err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
	return packages, nil
}

type goAPI struct {
	root  *types.Package
	brief bool // describe a type that has a public name only under that name
	lines []string
	open  []*types.Named // the types that are being described
}

func (a *goAPI) add(format string, args ...any) {
	a.lines = append(a.lines, fmt.Sprintf(format, args...))
}

func (a *goAPI) object(o types.Object) {
	name := o.Name()
	if o.Pkg() != a.root {
		name = o.Pkg().Name() + "." + name
	}
	switch o := o.(type) {
	case *types.TypeName:
		a.add("%s is a type", name)
		if named := a.own(o.Type()); named != nil {
			a.describe(name, named)
			a.literal(name, named)
			return
		}
	case *types.Const:
		a.add("%s is a constant", name)
		if o.Val().Kind() == constant.String { // numbers are defaults and estimates
			a.add("%s = %s", name, o.Val().ExactString())
		}
	case *types.Var:
		a.add("%s is a variable", name)
	}
	a.value(name, o.Type())
}

// own returns the type if this module defines it, otherwise nil.
func (a *goAPI) own(t types.Type) *types.Named {
	named, ok := types.Unalias(t).(*types.Named)
	if !ok || named.Obj().Pkg() == nil || !strings.HasPrefix(named.Obj().Pkg().Path()+"/", a.root.Path()+"/") {
		return nil
	}
	return named
}

// value adds the type of the expression path.
func (a *goAPI) value(path string, t types.Type) {
	a.add("%s: %s", path, a.shape(path, t))
}

// shape returns a type as text, with _ for each type of this module. It adds the lines of those types.
func (a *goAPI) shape(path string, t types.Type) string {
	if named := a.own(t); named != nil {
		a.reach(path, named)
		return "_"
	}
	switch t := types.Unalias(t).(type) {
	case *types.Pointer:
		return "*" + a.shape(path, t.Elem())
	case *types.Slice:
		return "[]" + a.shape(path+"[]", t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), a.shape(path+"[]", t.Elem()))
	case *types.Map:
		return "map[" + a.shape(path+"[key]", t.Key()) + "]" + a.shape(path+"[]", t.Elem())
	case *types.Chan:
		return map[types.ChanDir]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}[t.Dir()] + a.shape(path+"[]", t.Elem())
	case *types.Signature:
		return a.signature(path, t)
	case *types.TypeParam:
		return fmt.Sprint("T", t.Index()+1)
	case *types.Interface:
		var methods []string // in one line, because a further method breaks the types that implement the interface
		for m := range t.Methods() {
			methods = append(methods, m.Name()+strings.TrimPrefix(a.shape(path+"."+m.Name(), m.Type()), "func"))
		}
		return "interface{" + strings.Join(methods, "; ") + "}"
	case *types.Struct:
		a.fields(path, t, t)
		return "struct"
	case *types.Named:
		name := types.TypeString(t.Obj().Type(), nil)
		name, _, _ = strings.Cut(name, "[")
		for i := range t.TypeArgs().Len() {
			name += "[" + a.shape(fmt.Sprintf("%s[T%d]", path, i+1), t.TypeArgs().At(i)) + "]"
		}
		return name
	case *types.Basic:
		return types.Typ[t.Kind()].Name() // byte is uint8
	}
	return t.String()
}

func (a *goAPI) signature(path string, s *types.Signature) string {
	var constraints string
	var params, results []string
	for p := range s.TypeParams().TypeParams() {
		constraints += "[" + a.shape(fmt.Sprintf("%s[T%d]", path, p.Index()+1), p.Constraint()) + "]"
	}
	for i := range s.Params().Len() {
		dots, t := "", s.Params().At(i).Type()
		if s.Variadic() && i == s.Params().Len()-1 {
			dots, t = "...", t.(*types.Slice).Elem()
		}
		params = append(params, dots+a.shape(fmt.Sprintf("%s(%d)", path, i+1), t))
	}
	for i := range s.Results().Len() {
		results = append(results, a.shape(fmt.Sprintf("%s()#%d", path, i+1), s.Results().At(i).Type()))
	}
	text := "func" + constraints + "(" + strings.Join(params, ", ") + ")"
	if len(results) > 0 {
		text += " (" + strings.Join(results, ", ") + ")"
	}
	return text
}

// reach adds the public names of the type of path, and what a program can do with it. A check describes even a type that has a
// public name, because the release may have had none.
func (a *goAPI) reach(path string, t *types.Named) {
	names := a.publicNames(t)
	for _, name := range names {
		a.add("%s is %s", path, name)
	}
	if !a.brief || len(names) == 0 {
		a.describe(path, t)
	}
}

func (a *goAPI) publicNames(t *types.Named) (names []string) {
	for _, name := range a.root.Scope().Names() {
		if o, ok := a.root.Scope().Lookup(name).(*types.TypeName); ok && o.Exported() {
			if named := a.own(o.Type()); named != nil && named.Origin() == t.Origin() {
				names = append(names, name)
			}
		}
	}
	return names
}

// describe adds the underlying type, the fields and the methods of a type of this module.
func (a *goAPI) describe(path string, t *types.Named) {
	if slices.Contains(a.open, t.Origin()) {
		return
	}
	a.open = append(a.open, t.Origin())
	defer func() { a.open = a.open[:len(a.open)-1] }()
	switch u := t.Underlying().(type) {
	case *types.Struct:
		a.add("%s is a struct", path)
		if types.Comparable(t) {
			a.add("%s is comparable", path)
		}
		a.fields(path, t, u)
	case *types.Signature:
		a.add("%s is a function", path)
		if a.callable(u) { // an Option is opaque
			a.add("%s is based on %s", path, a.shape(path, u))
		}
	default:
		a.add("%s is based on %s", path, a.shape(path, u))
	}
	ofValue := types.NewMethodSet(t)
	for m := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		if name := m.Obj().Name(); m.Obj().Exported() && (!a.brief || a.callable(m.Type().(*types.Signature))) {
			a.value(path+"."+name, m.Type())
			if ofValue.Lookup(nil, name) != nil {
				a.add("%s.%s needs no pointer", path, name)
			}
		}
	}
}

// callable reports whether a program can write the arguments of a function. It cannot write a struct that has no public name.
func (a *goAPI) callable(s *types.Signature) bool {
	for p := range s.Params().Variables() {
		t := p.Type()
		if pointer, ok := types.Unalias(t).(*types.Pointer); ok {
			t = pointer.Elem()
		}
		if named := a.own(t); named != nil && len(a.publicNames(named)) == 0 {
			if _, ok := named.Underlying().(*types.Struct); ok {
				return false
			}
		}
	}
	return true
}

// fields adds the fields of s that a program can select on a value of type outer, with those of embedded structs.
func (a *goAPI) fields(path string, outer types.Type, s *types.Struct) {
	for i := range s.NumFields() {
		f := s.Field(i)
		if selected, _, _ := types.LookupFieldOrMethod(outer, true, f.Pkg(), f.Name()); selected != f {
			continue
		}
		if f.Exported() {
			a.value(path+"."+f.Name(), f.Type())
			if name, _, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get("json"), ","); name != "" && name != "-" {
				a.add("%s.%s is %q in JSON", path, f.Name(), name)
			}
		}
		t := f.Type()
		if pointer, ok := t.(*types.Pointer); ok {
			t = pointer.Elem()
		}
		if embedded, ok := t.Underlying().(*types.Struct); ok && f.Embedded() {
			a.fields(path, outer, embedded)
		}
	}
}

// literal adds the fields that a literal of a public type can have. Those of embedded structs are not among them.
func (a *goAPI) literal(name string, t *types.Named) {
	if s, ok := t.Underlying().(*types.Struct); ok {
		for f := range s.Fields() {
			if f.Exported() {
				a.add("%s{%s}", name, f.Name())
			}
		}
	}
}
