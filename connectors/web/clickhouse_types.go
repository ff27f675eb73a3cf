package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// conversion returns what is sent for a value, or why its type can't hold it. ClickHouse itself wraps, clamps and takes null for 0.
type conversion func(v any) (any, error)

// clickTypes makes the conversions for the types of a server.
type clickTypes struct {
	zone *time.Location  // of the server
	wide map[string]bool // the names of the types that have the larger range of rangeProbes
}

var (
	integerType = regexp.MustCompile(`^(U?)Int(\d+)$`)
	namedMember = regexp.MustCompile(`^` + identifier + `\s+(\w.*)$`)
	errNull     = errors.New("null needs a Nullable type, or a column with a DEFAULT")
)

// splitType returns the name of a type, and what is in its parentheses.
func splitType(declared string) (name string, arguments []string) {
	name, inner, has := strings.Cut(declared, "(")
	if !has {
		return name, nil
	}
	depth, begin := 0, 0
	var quote byte
	for i := 0; i < len(inner); i++ {
		switch c := inner[i]; {
		case c == '\\':
			i++
		case c == quote:
			quote = 0
		case quote != 0:
		case c == '\'' || c == '`':
			quote = c
		case c == '(':
			depth++
		case c == ')' && depth > 0:
			depth--
		case c == ')' || c == ',' && depth == 0:
			arguments = append(arguments, strings.TrimSpace(inner[begin:i]))
			begin = i + 1
		}
	}
	return name, arguments
}

func unchanged(v any) (any, error) { return v, nil }

// of returns the conversion for a type.
func (all clickTypes) of(declared string) conversion {
	name, arguments := splitType(declared)
	switch {
	case name == "Dynamic" || name == "Variant":
		return unchanged
	case len(arguments) > 0 && (name == "LowCardinality" || name == "SimpleAggregateFunction"):
		return all.of(arguments[len(arguments)-1])
	case len(arguments) > 0 && name == "Nullable":
		return orNull(all.of(arguments[0]))
	}
	present := all.ofPresent(name, arguments)
	return func(v any) (any, error) {
		if v == nil {
			return nil, errNull
		}
		return present(v)
	}
}

func orNull(present conversion) conversion {
	return func(v any) (any, error) {
		if v == nil {
			return nil, nil
		}
		return present(v)
	}
}

// ofPresent returns the conversion for the values that are not null. The server checks those of the other types itself.
func (all clickTypes) ofPresent(name string, arguments []string) conversion {
	if integer := integerType.FindStringSubmatch(name); integer != nil {
		bits, _ := strconv.Atoi(integer[2]) // they are digits
		return toInteger(uint(bits), integer[1] == "")
	}
	switch {
	case name == "Decimal" && len(arguments) == 2:
		to := value.Exact.Type()
		to.Precision, _ = strconv.Atoi(arguments[0]) // the server has written them
		to.Scale, _ = strconv.Atoi(arguments[1])
		return toDecimal(to)
	case name == "Float32":
		return toFloat(math.MaxFloat32)
	case name == "Float64":
		return toFloat(math.MaxFloat64)
	case name == "Enum8" || name == "Enum16":
		return toEnum(arguments)
	case name == "Date" || name == "Date32":
		return all.toDate(name)
	case name == "DateTime" || name == "DateTime64":
		return all.toDateTime(name, arguments)
	case name == "Array" && len(arguments) == 1:
		element := all.of(arguments[0])
		return func(v any) (any, error) { return eachElement(v, func(int) conversion { return element }) }
	case name == "Map" && len(arguments) == 2:
		return toMap(all.of(arguments[0]), all.of(arguments[1]))
	case name == "Nested":
		return all.ofPresent("Array", []string{"Tuple(" + strings.Join(arguments, ", ") + ")"})
	case name == "Tuple":
		return all.toTuple(arguments)
	}
	return unchanged
}

var errNoNumber = errors.New("it is no number")

func toInteger(bits uint, signed bool) conversion {
	least, most := new(big.Int), big.NewInt(1)
	if signed {
		least.Neg(most.Lsh(most, bits-1))
	} else {
		most.Lsh(most, bits)
	}
	most.Sub(most, big.NewInt(1))
	return func(v any) (any, error) {
		if truth, is := v.(bool); is {
			return map[bool]int{true: 1}[truth], nil
		}
		text, _ := convert.NumberText(v)
		if small, err := strconv.ParseInt(text, 10, int(min(bits, 64))); err == nil && (signed || small >= 0) {
			return v, nil
		}
		d, ok := convert.Decimal(v)
		if !ok {
			return nil, errNoNumber
		}
		d.Reduce(d)
		n, whole := new(big.Int).SetString(d.Text('f'), 10)
		switch {
		case !whole:
			return nil, errors.New("it is not a whole number")
		case n.Cmp(least) < 0 || n.Cmp(most) > 0:
			return nil, fmt.Errorf("the range is %s to %s", least, most)
		}
		return json.Number(n.String()), nil
	}
}

func toDecimal(to value.Type) conversion {
	return func(v any) (rounded any, err error) {
		d, ok := convert.Decimal(v)
		if !ok {
			return nil, errNoNumber
		}
		err = value.Catch(func() { rounded = value.Export(value.Cast(d, &to)) })
		return rounded, err
	}
}

func toFloat(most float64) conversion {
	return func(v any) (any, error) {
		text, is := v.(string)
		if !is {
			text, _ = convert.NumberText(v)
		}
		f, err := strconv.ParseFloat(text, 64)
		if errors.Is(err, strconv.ErrRange) || !math.IsInf(f, 0) && math.Abs(f) > most*(1+0x1p-25) { // the rest is rounded to most
			return nil, errors.New("it is too large")
		}
		return v, nil
	}
}

// toEnum checks the numbers of an enum, whose arguments are such as 'a' = 1.
func toEnum(arguments []string) conversion {
	numbers := map[string]bool{}
	for _, argument := range arguments {
		numbers[argument[strings.LastIndexByte(argument, ' ')+1:]] = true
	}
	return func(v any) (any, error) {
		if number, is := convert.NumberText(v); is && !numbers[number] {
			return nil, errors.New("no label has this number")
		}
		return v, nil
	}
}

// eachElement converts the elements of a list. It leaves other values to the server.
func eachElement(v any, at func(i int) conversion) (_ any, err error) {
	list, is := v.([]any)
	if !is {
		return v, nil
	}
	converted := make([]any, len(list))
	for i, element := range list {
		if converted[i], err = at(i)(element); err != nil {
			return nil, fmt.Errorf("element %d: %w", i+1, err)
		}
	}
	return converted, nil
}

func toMap(key, member conversion) conversion {
	return func(v any) (any, error) {
		object, is := v.(map[string]any)
		if !is {
			return v, nil
		}
		converted := make(map[string]any, len(object))
		for name, inner := range object {
			sent, err := key(name)
			if err == nil {
				converted[fmt.Sprint(sent)], err = member(inner)
			}
			if err != nil {
				return nil, fmt.Errorf("member %.40q: %w", name, err)
			}
		}
		return converted, nil
	}
}

// toTuple converts a list by position, and an object by name. A missing member is null.
func (all clickTypes) toTuple(arguments []string) conversion {
	names, members := make([]string, len(arguments)), make([]conversion, len(arguments))
	for i, declared := range arguments {
		if named := namedMember.FindStringSubmatch(declared); named != nil {
			names[i], declared = unquote(named[1]), named[2]
		}
		members[i] = all.of(declared)
	}
	return func(v any) (_ any, err error) {
		if list, is := v.([]any); is && len(list) == len(members) {
			return eachElement(list, func(i int) conversion { return members[i] })
		}
		object, is := v.(map[string]any)
		if !is || len(names) == 0 || names[0] == "" {
			return v, nil
		}
		converted := maps.Clone(object)
		for i, name := range names {
			if converted[name], err = members[i](object[name]); err != nil {
				return nil, fmt.Errorf("member %q: %w", name, err)
			}
		}
		return converted, nil
	}
}
