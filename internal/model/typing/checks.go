package typing

import (
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// shareKeyTypes gives each key of a bolt one type in all its inputs, because values of different types would never meet. It reports those
// that can't have one, and sets the component's Keys. keeps are the keys of a built-in bolt.
func (s *settling) shareKeyTypes(c *gstorm.Component, keeps gstorm.Fields) {
	keys := slices.Clone(keeps)
	for _, in := range c.Inputs {
		if in.Grouping == gstorm.FieldsGrouping {
			keys = append(keys, in.Fields...)
		}
	}
	slices.Sort(keys)
	c.Keys = nil
	declared, known := s.inputTypes(c)
	common := typed.Common(declared)
	for _, key := range slices.Compact(keys) {
		s.checkKey(c, key, declared, known)
		if common[key] == "" {
			continue
		}
		if slices.ContainsFunc(declared, func(types gstorm.Types) bool { return types[key] == "" }) {
			c.Reads = merged(c.Reads, gstorm.Types{key: unrounded(common, key)})
		}
		if keeps.Contains(key) {
			c.Keys = append(c.Keys, key)
		}
	}
}

// unrounded returns the type of a key for its other side, whose values must not be rounded until they match.
func unrounded(types gstorm.Types, key string) string {
	return typed.Text(typed.Of(types, key).Loose())
}

// shareStateTypes gives a bolt that reads the state of another component the types of that one's keys, or the other way round, and the type of
// the value if a step of a flow has declared it.
func (s *settling) shareStateTypes(c *gstorm.Component) {
	of := s.byID[c.ReadsStateOf()]
	if of == nil {
		return
	}
	s.settle(of)
	own, theirs := c.GroupedBy(), of.GroupedBy()
	for i := range min(len(own), len(theirs)) {
		asked, stored := s.declaredInputs(c), s.declaredInputs(of)
		if asked[own[i]] == "" && stored[theirs[i]] != "" {
			c.Reads = merged(c.Reads, gstorm.Types{own[i]: unrounded(stored, theirs[i])})
		} else if asked[own[i]] != "" && stored[theirs[i]] == "" {
			of.Reads = merged(of.Reads, gstorm.Types{theirs[i]: unrounded(asked, own[i])})
		}
	}
	result := c.Outputs[gstorm.DefaultStream].Fields
	if len(of.Fused) > 0 && of.Fused[0].Op == "persistent_aggregate" && len(result) > 0 {
		derive(c, gstorm.DefaultStream, gstorm.Types{result[len(result)-1]: of.Fused[0].Types[of.Fused[0].Fields[0]]}, nil)
	}
}

func (s *settling) declaredInputs(c *gstorm.Component) gstorm.Types {
	declared, _ := s.inputTypes(c)
	return typed.Common(declared)
}

// checkKey reports two inputs in which a key has types whose values are never equal. It is a warning unless both are declared, so that
// programs without declarations still run.
func (s *settling) checkKey(c *gstorm.Component, key string, declared, known []gstorm.Types) {
	first := slices.IndexFunc(known, func(types gstorm.Types) bool { return types[key] != "" })
	for i := first + 1; first >= 0 && i < len(known); i++ {
		a, b := typed.Of(known[first], key), typed.Of(known[i], key)
		numbers := a.Kind.Numeric() && b.Kind.Numeric() && c.Implementation.Type == gstorm.BuiltinImplementation
		if typed.IsAny(b) || a.Kind == b.Kind || numbers {
			continue
		}
		severity := gstorm.Warning
		if declared[first][key] != "" && declared[i][key] != "" {
			severity = gstorm.Error
		} else if declared[first][key] != "" || declared[i][key] != "" {
			continue // the other side is converted
		}
		s.report(severity, c, c.At, "its key %s is a %s from %s and a %s from %s, so the two never meet: declare the same type for both",
			key, a, c.Inputs[first].From, b, c.Inputs[i].From)
	}
}

// checkColumns reports the fields that no column of the same name can take, if a sink lists its columns in an option.
func (s *settling) checkColumns(c *gstorm.Component, inputs []gstorm.Types) {
	columns, _ := c.Implementation.Options["columns"].(string)
	statements, err := syntax.Parse("CREATE TABLE t (" + columns + ")")
	if err != nil || len(statements) != 1 || c.Kind != gstorm.BoltKind { // the sink reports a wrong option
		return
	}
	for i, types := range inputs {
		for _, column := range statements[0].Table.Columns {
			if t := typed.Of(types, column.Name.Text); !value.Castable(t.Kind, column.Type.Kind) && !(t.Kind.Numeric() && column.Type.Kind == value.DateKind) {
				s.report(gstorm.Error, c, c.At, "field %s of %s is a %s, which does not fit its column of the type %s", column.Name.Text, c.Inputs[i].From, t, column.Type)
			}
		}
	}
}

// typeLike matches names that are more likely a type than the only field of a stream.
var typeLike = regexp.MustCompile(`(?i)^(big_?)?(decimals?|numeric|number|money|int|integer|float|double|string|bool|boolean|date|time|datetime|timestamp)$`)

// checkStreams warns of a stream that was probably meant as a field with a type. Ruby and JavaScript write both in nearly the same way.
func (s *settling) checkStreams(c *gstorm.Component) {
	for _, id := range c.StreamIDs() {
		fields := c.Outputs[id].Fields
		if id == gstorm.DefaultStream || len(fields) != 1 || !typeLike.MatchString(fields[0]) || s.isConsumed(c, id) {
			continue
		}
		s.report(gstorm.Warning, c, c.At, "%s is a stream with the one field %s, and nobody subscribes to it. If it should be a field with a type, "+
			"write a class, or the type of SQL in capitals, such as \"DECIMAL\"", id, fields[0])
	}
}

// checkArguments warns of a function of SQL that gets a column with decimal places as a float. One in Python may have an annotation that
// makes it exact, which only its process knows.
func (s *settling) checkArguments(c *gstorm.Component, language string) {
	const arguments = "arguments" // see spec/sql.md
	file := c.Implementation.File
	isPython := strings.HasSuffix(file, ".py") || file == "" && language == "python"
	if !strings.HasSuffix(c.ID, "()") || len(c.Inputs) != 1 || isPython {
		return
	}
	for i, argument := range typed.Of(s.streamOf(c.Inputs[0]).Inferred, arguments).Fields {
		if t := argument.Type; t.Kind == value.Exact && t.Precision > 0 && t.Scale > 0 {
			s.report(gstorm.Warning, c, c.At, "argument %d is a %s and arrives as a float, so that 19.99 * 100 is less than 1999: write SET 'types' = 'true' before the query to get an exact decimal", i+1, t)
			return
		}
	}
}

func (s *settling) isConsumed(c *gstorm.Component, stream string) bool {
	return slices.ContainsFunc(s.consumers[c.ID], func(consumer *gstorm.Component) bool {
		return slices.ContainsFunc(consumer.Inputs, func(in gstorm.Input) bool { return in.From == c.ID && in.StreamID() == stream })
	})
}
