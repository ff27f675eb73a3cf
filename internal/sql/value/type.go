package value

import (
	"fmt"
	"strings"
)

// Kind is a type without its parameters.
type Kind uint8

// The kinds. Any is that of columns that nobody has declared: each value has its own. Numbers are in the order in which they widen.
const (
	Any Kind = iota
	Null
	Boolean
	Integer
	Exact
	Double
	Text
	DateKind
	TimestampKind
	ClockKind
	IntervalKind
	Array
	Map
	Struct
)

var kindNames = [...]string{"ANY", "NULL", "BOOLEAN", "BIGINT", "DECIMAL", "DOUBLE", "STRING", "DATE", "TIMESTAMP", "TIME", "INTERVAL", "ARRAY", "MAP", "ROW"}

// String returns the name that SQL has for the kind.
func (k Kind) String() string { return kindNames[k] }

// Type returns the type of the kind without limits.
func (k Kind) Type() Type { return Type{Kind: k} }

// Numeric reports whether the kind is one of numbers.
func (k Kind) Numeric() bool { return k >= Integer && k <= Double }

// Temporal reports whether the kind is one of points in time.
func (k Kind) Temporal() bool { return k == DateKind || k == TimestampKind }

// Type is the type of a column or expression.
type Type struct {
	Kind Kind
	// Precision is the number of bits of an Integer or of digits of an Exact, and the microseconds that a Timestamp is a multiple of;
	// 0: it has no limit of its own.
	Precision int
	Scale     int     // of an Exact with a Precision
	Element   *Type   // of an Array, and the values of a Map; nil: Any
	Fields    []Field // of a Struct
	Binary    bool    // of Any: the values are bytes. See Bytes
}

// Field is a member of a Struct.
type Field struct {
	Name string
	Type Type
}

// ArrayOf returns the type of arrays.
func ArrayOf(element Type) Type { return Type{Kind: Array, Element: &element} }

// Inner returns the type of the elements.
func (t Type) Inner() Type {
	if t.Element == nil {
		return Type{}
	}
	return *t.Element
}

// Loose returns the type without the limits of a number or time.
func (t Type) Loose() Type {
	t.Precision, t.Scale = 0, 0
	return t
}

// String returns the type as SQL writes it.
func (t Type) String() string {
	switch {
	case t.Binary:
		return "BYTES"
	case t.Kind == Integer && t.Precision > 0:
		return map[int]string{8: "TINYINT", 16: "SMALLINT", 32: "INT"}[t.Precision]
	case t.Kind == Exact && t.Precision > 0:
		return fmt.Sprintf("DECIMAL(%d, %d)", t.Precision, t.Scale)
	case t.Kind == TimestampKind && t.Precision > 0:
		return fmt.Sprintf("TIMESTAMP(%d)", 7-len(fmt.Sprint(t.Precision)))
	case t.Kind == Array:
		return fmt.Sprintf("ARRAY<%s>", t.Inner())
	case t.Kind == Map:
		return fmt.Sprintf("MAP<STRING, %s>", t.Inner())
	case t.Kind == Struct:
		fields := make([]string, len(t.Fields))
		for i, f := range t.Fields {
			fields[i] = f.Name + " " + f.Type.String()
		}
		return "ROW<" + strings.Join(fields, ", ") + ">"
	}
	return t.Kind.String()
}

// KindOf returns the kind of a value.
func KindOf(v any) Kind {
	switch v.(type) {
	case nil:
		return Null
	case bool:
		return Boolean
	case int64:
		return Integer
	case *Decimal:
		return Exact
	case float64:
		return Double
	case string:
		return Text
	case Date:
		return DateKind
	case Timestamp:
		return TimestampKind
	case Clock:
		return ClockKind
	case Interval:
		return IntervalKind
	case []any:
		return Array
	}
	return Map
}

// Common returns the type to which values of two types are converted when they meet. A string takes the other type.
func Common(a, b Type) (_ Type, ok bool) {
	if a.Kind > b.Kind {
		a, b = b, a
	}
	switch {
	case a.Kind == Any:
		return a, true
	case a.Kind == Null:
		return b.Loose(), true
	case a.Kind == b.Kind && (a.Kind == Array || a.Kind == Map):
		element, ok := Common(a.Inner(), b.Inner())
		return Type{Kind: a.Kind, Element: &element}, ok
	case a.Kind == Struct:
		return a, a.String() == b.String()
	case a.Kind == b.Kind, a.Kind.Numeric() && b.Kind.Numeric(), a.Kind.Temporal() && b.Kind.Temporal(), a.Kind == Text && b.Kind < Array:
		return b.Loose(), true
	case b.Kind == Text && a.Kind == Integer: // so that '1.5' is not rounded
		return Exact.Type(), true
	}
	return a.Loose(), b.Kind == Text
}
