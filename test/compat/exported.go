package compat

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
)

// exported lists the exported names of the package in a folder, with their types, and the values of the constants.
func exported(folder string) ([]string, error) {
	names, err := filepath.Glob(filepath.Join(folder, "*.go"))
	if err != nil {
		return nil, err
	}
	set := token.NewFileSet()
	var files []*ast.File
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(set, name, nil, 0)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	config := types.Config{Importer: importer.ForCompiler(set, "source", nil)}
	pkg, err := config.Check("client", set, files, nil)
	if err != nil {
		return nil, err
	}
	list := nameList{within: types.RelativeTo(pkg)}
	for _, name := range pkg.Scope().Names() {
		if object := pkg.Scope().Lookup(name); object.Exported() {
			list.addObject(object)
		}
	}
	return list.lines, nil
}

// nameList collects a line for each fact about a package on which another program can depend.
type nameList struct {
	within types.Qualifier
	lines  []string
}

func (l *nameList) add(format string, args ...any) {
	l.lines = append(l.lines, "client "+fmt.Sprintf(format, args...))
}

func (l *nameList) addObject(object types.Object) {
	switch object := object.(type) {
	case *types.Func:
		l.add("func %s%s%s", object.Name(), l.typeParameters(object.Signature().TypeParams()), signature(object, l.within))
	case *types.Const:
		l.add("%s = %s", types.ObjectString(object, l.within), object.Val().ExactString())
	case *types.TypeName:
		l.addType(object)
	default:
		l.add("%s", types.ObjectString(object, l.within))
	}
}

func (l *nameList) typeParameters(parameters *types.TypeParamList) (list string) {
	for parameter := range parameters.TypeParams() {
		list += "[" + types.TypeString(parameter.Constraint(), l.within) + "]"
	}
	return list
}

// addType lists a type with its fields and methods. An interface is one line, so that a new method changes it.
func (l *nameList) addType(object *types.TypeName) {
	name, typ := object.Name(), object.Type()
	switch typ := typ.(type) {
	case *types.Alias:
		l.add("type %s = %s", name, types.TypeString(typ.Rhs(), l.within))
	case *types.Named:
		l.add("type %s%s", name, l.typeParameters(typ.TypeParams()))
	}
	if types.Comparable(typ) {
		l.add("comparable %s", name)
	}

	if structure, isStruct := typ.Underlying().(*types.Struct); isStruct {
		l.addFields(name, structure)
	} else {
		l.add("type %s %s", name, types.TypeString(typ.Underlying(), l.within))
	}

	for receiver, of := range map[string]types.Type{name: typ, "*" + name: types.NewPointer(typ)} {
		for method := range types.NewMethodSet(of).Methods() {
			if method.Obj().Exported() {
				l.add("method %s.%s%s", receiver, method.Obj().Name(), signature(method.Obj(), l.within))
			}
		}
	}
}

// addFields lists the exported fields of a struct, and those that it gets from embedded structs with private names.
func (l *nameList) addFields(name string, structure *types.Struct) {
	for field := range structure.Fields() {
		if field.Exported() {
			l.add("field %s.%s %s", name, field.Name(), types.TypeString(field.Type(), l.within))
			continue
		}
		if inner, isStruct := field.Type().Underlying().(*types.Struct); isStruct && field.Embedded() {
			l.addFields(name, inner)
		}
	}
}

// signature returns the types of a function without its parameter names, which callers do not
// depend on.
func signature(function types.Object, within types.Qualifier) string {
	named := function.Type().(*types.Signature)
	unnamed := func(tuple *types.Tuple) *types.Tuple {
		var all []*types.Var
		for v := range tuple.Variables() {
			all = append(all, types.NewParam(token.NoPos, nil, "", v.Type()))
		}
		return types.NewTuple(all...)
	}
	plain := types.NewSignatureType(nil, nil, nil, unnamed(named.Params()), unnamed(named.Results()), named.Variadic())
	return strings.TrimPrefix(types.TypeString(plain, within), "func")
}
