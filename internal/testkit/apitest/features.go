package apitest

import (
	"fmt"
	"go/types"
	"slices"
	"strings"
)

// Features returns one line for each fact about a package that a program can depend on at compile time: each exported constant,
// variable, function, type, field and method, with its type. The lines are sorted.
//
// A program that compiled against an earlier version still compiles if all features of that version are still there. Types of
// the module are written without their package, so a type may move if it keeps its name and leaves an alias. An interface is one feature with
// all its methods, because a new method breaks its implementations.
func Features(p *types.Package) []string {
	var lines []string
	for _, name := range p.Scope().Names() {
		switch o := p.Scope().Lookup(name).(type) {
		case *types.Const:
			if o.Exported() {
				lines = append(lines, "const "+name+" "+spell(o.Type()))
			}
		case *types.Var:
			if o.Exported() {
				lines = append(lines, "var "+name+" "+spell(o.Type()))
			}
		case *types.Func:
			if o.Exported() {
				lines = append(lines, "func "+name+signature(o.Signature()))
			}
		case *types.TypeName:
			if o.Exported() {
				lines = append(lines, typeFeatures(name, types.Unalias(o.Type()))...)
			}
		}
	}
	slices.Sort(lines)
	return lines
}

func typeFeatures(name string, t types.Type) []string {
	lines := []string{"type " + name + " " + spell(t.Underlying())}
	if s, ok := t.Underlying().(*types.Struct); ok {
		lines[0] = "type " + name + " struct"
		for _, f := range promoted(s, map[*types.Struct]bool{}) {
			lines = append(lines, "field "+name+"."+f.Name()+" "+spell(f.Type()))
		}
	}
	// A method with a value receiver is two features, so that it may replace one with a pointer receiver, but not the reverse.
	for receiver, of := range map[string]types.Type{name: t, "*" + name: types.NewPointer(t)} {
		for m := range types.NewMethodSet(of).Methods() {
			if m.Obj().Exported() && !types.IsInterface(t) {
				lines = append(lines, "method "+receiver+"."+m.Obj().Name()+signature(m.Type().(*types.Signature)))
			}
		}
	}
	return lines
}

// promoted returns the exported fields of a struct and of the structs that it embeds.
func promoted(s *types.Struct, seen map[*types.Struct]bool) []*types.Var {
	seen[s] = true
	var fields []*types.Var
	for f := range s.Fields() {
		if f.Exported() {
			fields = append(fields, f)
		}
		if inner, ok := f.Type().Underlying().(*types.Struct); ok && f.Embedded() && !seen[inner] {
			fields = append(fields, promoted(inner, seen)...)
		}
	}
	return fields
}

// spell writes a type without aliases, names of parameters and packages of the module.
func spell(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		if t.String() == "encoding/json/jsontext.Value" {
			return "json.RawMessage" // its alias since Go 1.27, by which the releases know it
		}
	case *types.Pointer:
		return "*" + spell(t.Elem())
	case *types.Slice:
		return "[]" + spell(t.Elem())
	case *types.Map:
		return "map[" + spell(t.Key()) + "]" + spell(t.Elem())
	case *types.Signature:
		return "func" + signature(t)
	case *types.Interface:
		if !t.IsMethodSet() {
			break
		}
		var methods []string
		for m := range t.Methods() {
			methods = append(methods, m.Name()+signature(m.Signature()))
		}
		return "interface{" + strings.Join(methods, "; ") + "}"
	}
	return types.TypeString(types.Unalias(t), func(p *types.Package) string {
		if strings.HasPrefix(p.Path()+"/", module+"/") {
			return ""
		}
		return p.Name()
	})
}

func signature(s *types.Signature) string {
	list := func(t *types.Tuple) (all []string) {
		for v := range t.Variables() {
			all = append(all, spell(v.Type()))
		}
		return all
	}
	in, out := list(s.Params()), list(s.Results())
	if s.Variadic() {
		in[len(in)-1] = "..." + strings.TrimPrefix(in[len(in)-1], "[]")
	}
	var text strings.Builder
	for p := range s.TypeParams().TypeParams() {
		fmt.Fprintf(&text, "[%s]", spell(p.Constraint()))
	}
	fmt.Fprintf(&text, "(%s) %s", strings.Join(in, ", "), strings.Join(out, ", "))
	return strings.TrimSpace(text.String())
}
