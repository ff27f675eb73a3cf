package columnar

import (
	"maps"
	"math/big"
	"reflect"
	"slices"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"

	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// shredder appends a value of SQL to the leaves of its column. repetition is the level of its first value in each, and definition that of its
// parent. It calls value.Fail.
type shredder func(leaves [][]parquet.Value, v any, repetition, definition int)

// group is a parquet.Group that keeps the order of its fields.
type group struct {
	parquet.Group
	fields []parquet.Field
}

// Fields implements parquet.Node.
func (g *group) Fields() []parquet.Field { return g.fields }

func (g *group) add(name string, n parquet.Node) {
	if g.Group == nil {
		g.Group = parquet.Group{}
	}
	g.Group[name], g.fields = n, append(g.fields, field{n, name})
}

type field struct {
	parquet.Node
	name string
}

// Name implements parquet.Field.
func (f field) Name() string { return f.name }

// Value implements parquet.Field for the maps that a parquet.Group stands for.
func (f field) Value(base reflect.Value) reflect.Value { return base.MapIndex(reflect.ValueOf(f.name)) }

// builder makes the nodes of a schema, and numbers its leaves. Its methods call value.Fail.
type builder struct{ leaves int }

// optional returns the node and the shredder of a type whose values may be null. lists is the number of lists and maps around it.
func (b *builder) optional(t value.Type, lists int) (parquet.Node, shredder) {
	first := b.leaves
	node, present := b.required(t, lists)
	end, emptyIsNull := b.leaves, t.Kind != value.Text && t.Kind != value.Any // CSV has no other way to write a null
	return parquet.Optional(node), func(leaves [][]parquet.Value, v any, repetition, definition int) {
		if text, isText := v.(string); v == nil || isText && text == "" && emptyIsNull {
			absent(leaves, first, end, repetition, definition)
		} else {
			present(leaves, v, repetition, definition+1)
		}
	}
}

// absent appends a null or an empty list to some leaves.
func absent(leaves [][]parquet.Value, first, end, repetition, definition int) {
	for i := first; i < end; i++ {
		leaves[i] = append(leaves[i], parquet.Value{}.Level(repetition, definition, i))
	}
}

func (b *builder) required(t value.Type, lists int) (parquet.Node, shredder) {
	switch t.Kind {
	case value.Array:
		return b.list(t, lists+1)
	case value.Map:
		return b.mapping(t, lists+1)
	case value.Struct:
		return b.row(t, lists)
	}
	node, leafOf := scalar(t)
	index := b.leaves
	b.leaves++
	return node, func(leaves [][]parquet.Value, v any, repetition, definition int) {
		leaves[index] = append(leaves[index], leafOf(v).Level(repetition, definition, index))
	}
}

// composite returns an array or a map, also for a string with its JSON.
func composite[T []any | map[string]any](v any, kind value.Kind) T {
	if whole, is := v.(T); is {
		return whole
	}
	return value.Cast(v, &value.Type{Kind: kind}).(T)
}

func (b *builder) list(t value.Type, lists int) (parquet.Node, shredder) {
	first := b.leaves
	node, element := b.optional(t.Inner(), lists)
	end := b.leaves
	return parquet.List(node), func(leaves [][]parquet.Value, v any, repetition, definition int) {
		elements := composite[[]any](v, value.Array)
		if len(elements) == 0 {
			absent(leaves, first, end, repetition, definition)
		}
		for _, e := range elements {
			element(leaves, e, repetition, definition+1)
			repetition = lists
		}
	}
}

func (b *builder) mapping(t value.Type, lists int) (parquet.Node, shredder) {
	first := b.leaves
	keyNode, key := b.required(value.Text.Type(), lists)
	node, member := b.optional(t.Inner(), lists)
	end := b.leaves
	return parquet.Map(keyNode, node), func(leaves [][]parquet.Value, v any, repetition, definition int) {
		members := composite[map[string]any](v, value.Map)
		if len(members) == 0 {
			absent(leaves, first, end, repetition, definition)
		}
		for _, name := range slices.Sorted(maps.Keys(members)) {
			key(leaves, name, repetition, definition+1)
			member(leaves, members[name], repetition, definition+1)
			repetition = lists
		}
	}
}

func (b *builder) row(t value.Type, lists int) (parquet.Node, shredder) {
	node, shredders := &group{}, make([]shredder, len(t.Fields))
	for i, f := range t.Fields {
		var inner parquet.Node
		if inner, shredders[i] = b.optional(f.Type, lists); node.Group[f.Name] != nil {
			value.Fail("its field %s is there twice", f.Name)
		}
		node.add(f.Name, inner)
	}
	return node, func(leaves [][]parquet.Value, v any, repetition, definition int) {
		members := composite[map[string]any](v, value.Map)
		for i, f := range t.Fields {
			shredders[i](leaves, members[f.Name], repetition, definition)
		}
	}
}

// scalar returns the node of a type that has no parts, and what converts a value that is not null.
func scalar(t value.Type) (parquet.Node, func(v any) parquet.Value) {
	switch t.Kind {
	case value.Boolean:
		return parquet.Leaf(parquet.BooleanType), func(v any) parquet.Value { return parquet.BooleanValue(value.Cast(v, &t).(bool)) }
	case value.Integer:
		if t.Precision == 0 {
			return parquet.Int(64), func(v any) parquet.Value { return parquet.Int64Value(wholeNumber(v, &t)) }
		}
		return parquet.Int(t.Precision), func(v any) parquet.Value { return parquet.Int32Value(int32(wholeNumber(v, &t))) }
	case value.Exact:
		return decimalOf(t)
	case value.Double:
		return parquet.Leaf(parquet.DoubleType), func(v any) parquet.Value {
			if name, is := v.(string); is && notFinite[name] != 0 {
				return parquet.DoubleValue(notFinite[name])
			}
			return parquet.DoubleValue(value.Cast(v, &t).(float64))
		}
	case value.Text:
		return parquet.Encoded(parquet.String(), &parquet.RLEDictionary), func(v any) parquet.Value { return text(value.Cast(v, &t).(string)) }
	case value.DateKind:
		return parquet.Date(), func(v any) parquet.Value { return parquet.Int32Value(int32(value.Cast(v, &t).(value.Date))) }
	case value.ClockKind:
		return parquet.TimeAdjusted(parquet.Microsecond, false), func(v any) parquet.Value { return parquet.Int64Value(int64(value.Cast(v, &t).(value.Clock))) }
	case value.TimestampKind:
		unit, micros := parquet.Microsecond, value.Timestamp(1)
		if t.Precision >= value.Millisecond {
			unit, micros = parquet.Millisecond, value.Millisecond
		}
		return parquet.Timestamp(unit), func(v any) parquet.Value {
			return parquet.Int64Value(int64(value.Cast(v, &t).(value.Timestamp) / micros))
		}
	case value.Any:
		if t.Binary {
			return parquet.Leaf(parquet.ByteArrayType), func(v any) parquet.Value {
				data, _ := convert.Bytes(value.Bytes(v)) // that has checked it
				return parquet.ByteArrayValue(data)
			}
		}
		return parquet.Encoded(parquet.JSON(), &parquet.Plain), func(v any) parquet.Value { return text(value.JSON(v)) }
	}
	value.Fail("the type %s is not supported in Parquet: use STRING", t)
	return nil, nil
}

func wholeNumber(v any, t *value.Type) int64 {
	if n, is := v.(int64); is && t.Precision == 0 {
		return n
	}
	n := value.Cast(v, t)
	if kind := value.KindOf(v); kind != value.Integer && kind != value.Boolean && value.Compare(n, value.Number(v)) != 0 {
		value.Fail("%s is not a whole number: declare the column as DECIMAL", value.Show(v))
	}
	return n.(int64)
}

func text(s string) parquet.Value { return parquet.ByteArrayValue([]byte(validText(s))) }

func validText(s string) string {
	if !utf8.ValidString(s) {
		value.Fail("a string is not UTF-8: encode a binary value in base64")
	}
	return s
}

// The most digits of a decimal in an INT32, in an INT64, and in the 16 bytes that most programs can read.
const tinyDecimal, shortDecimal, longDecimal, longBytes = 9, 18, 38, 16

func decimalOf(t value.Type) (parquet.Node, func(v any) parquet.Value) {
	if t.Precision == 0 || t.Precision > longDecimal {
		value.Fail("a DECIMAL in Parquet needs at most %d digits and a scale, such as DECIMAL(18, 2)", longDecimal)
	}
	if t.Precision <= tinyDecimal {
		return parquet.Decimal(t.Scale, t.Precision, parquet.Int32Type), func(v any) parquet.Value { return parquet.Int32Value(int32(digitsOf(v, &t))) }
	}
	if t.Precision <= shortDecimal {
		return parquet.Decimal(t.Scale, t.Precision, parquet.Int64Type), func(v any) parquet.Value { return parquet.Int64Value(digitsOf(v, &t)) }
	}
	wrap := new(big.Int).Lsh(big.NewInt(1), 8*longBytes)
	return parquet.Decimal(t.Scale, t.Precision, parquet.FixedLenByteArrayType(longBytes)), func(v any) parquet.Value {
		d := value.Cast(v, &t).(*value.Decimal) // its exponent is the scale
		n := d.Coeff.MathBigInt()
		if d.Negative && n.Sign() != 0 {
			n = new(big.Int).Sub(wrap, n)
		}
		return parquet.FixedLenByteArrayValue(n.FillBytes(make([]byte, longBytes)))
	}
}

// digitsOf returns a value of a short decimal type without its point.
func digitsOf(v any, t *value.Type) int64 {
	d, is := v.(*value.Decimal)
	if !is || int(d.Exponent) != -t.Scale || int(d.NumDigits()) > t.Precision {
		d = value.Cast(v, t).(*value.Decimal)
	}
	if d.Negative {
		return -d.Coeff.Int64()
	}
	return d.Coeff.Int64()
}
