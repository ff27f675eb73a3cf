package plan

import (
	"cmp"
	"maps"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// TypedInput is a stream of which a bolt gets some fields converted.
type TypedInput struct {
	From, Stream string
	Types        gstorm.Types // not empty
	// Builtin is as in typed.Form. A bolt that reads the state of another has the keys of that one.
	Builtin bool
	Keys    gstorm.Fields // the fields that the bolt uses as keys
	// TimeField is the TIMESTAMP field from which a spout reads its event time with a format or a zone, which is TimeFormat; "": there is none.
	TimeField  string
	TimeFormat *eventtime.Format
	// Zone reads the other TIMESTAMP fields of a spout whose event time has a zone; nil: they are in UTC.
	Zone *eventtime.Format
}

// findTypedInputs sets Typed for all components.
func (p *Plan) findTypedInputs() {
	for i := range p.Components {
		c := &p.Components[i]
		if c.isOneOf("materialize") && c.Implementation.Options["path"] != nil {
			continue // a query has converted its rows, and the deletes of a rebuild fit no type
		}
		for k, in := range c.Inputs {
			stream := p.Component(in.From).Outputs[in.StreamID()]
			types := typed.OfInput(stream, c.Reads)
			if len(types) == 0 || replaced(c.Inputs, k) {
				continue
			}
			keys := slices.Concat(c.Keys, routeByRow(c, in, stream.Fields).Fields, Names(c.Implementation.Options["upsert"]))
			types, keys = withOldKey(c, stream.Fields, types, keys)
			input := TypedInput{From: in.From, Stream: in.StreamID(), Types: types, Keys: keys}
			input.Builtin = cmp.Or(p.Component(c.ReadsStateOf()), c).Implementation.Type == gstorm.BuiltinImplementation
			input.TimeField, input.TimeFormat = p.timeFormat(p.Component(in.From), types, map[string]bool{})
			if from := p.Component(in.From); from.Kind == gstorm.SpoutKind {
				input.Zone = zoneOf(from)
			}
			c.Typed = append(c.Typed, input)
		}
	}
}

// withOldKey adds the field old to the types and keys of a sink that applies changes. The sink finds a row by the key in that field, which
// therefore needs the form in which the row was written. It reads nothing else there, so an invalid value does not fail the update that corrects it.
func withOldKey(c *Component, fields gstorm.Fields, types gstorm.Types, keys gstorm.Fields) (gstorm.Types, gstorm.Fields) {
	const old = rowkind.Old
	key := gstorm.Fields(Names(c.Implementation.Options["upsert"]))
	writesTypedOld := types[old] != "" && slices.Contains(Names(c.Implementation.Options["fields"]), old)
	if c.Implementation.Options["changes"] != true || !fields.Contains(old) || writesTypedOld {
		return types, keys
	}
	if key == nil { // the target's tables have the keys
		key = fields
	} else {
		keys = append(keys, old)
	}
	types = maps.Clone(types)
	delete(types, old)
	if row := typed.Row(key, types); row != "" {
		types[old] = row
	}
	return types, keys
}

// timeFormat returns the TimeField and TimeFormat of a TypedInput that comes from a component: those of the first spout upstream that has some.
func (p *Plan) timeFormat(c *Component, types gstorm.Types, seen map[string]bool) (field string, format *eventtime.Format) {
	seen[c.ID] = true
	for _, in := range c.Inputs {
		if format == nil && !seen[in.From] {
			field, format = p.timeFormat(p.Component(in.From), types, seen)
		}
	}
	if c.Kind != gstorm.SpoutKind {
		return field, format
	}
	field, _ = c.Config[gstorm.TimeField].(string)
	layout, _ := c.Config[gstorm.TimeFormat].(string)
	zone, _ := c.Config[gstorm.TimeZone].(string)
	format, err := eventtime.NewFormat(layout, zone)
	if err != nil || layout+zone == "" || typed.Of(types, field).Kind != value.TimestampKind {
		return "", nil
	}
	return field, format
}

// zoneOf returns the format of the usual spellings in the zone of a spout; nil: it has none.
func zoneOf(spout *Component) *eventtime.Format {
	zone, _ := spout.Config[gstorm.TimeZone].(string)
	if zone == "" {
		return nil
	}
	format, _ := eventtime.NewFormat("", zone) // validation reports the error
	return format
}

// TypedInput returns the typed input for a stream, or nil if the component gets that stream's tuples as they are.
func (c *Component) TypedInput(from, stream string) *TypedInput {
	i := slices.IndexFunc(c.Typed, func(in TypedInput) bool { return in.From == from && in.Stream == stream })
	if i < 0 {
		return nil
	}
	return &c.Typed[i]
}

// Converter returns what converts the tuples of a source for the component; nil if they need no conversion.
func (c *Component) Converter(source *gstorm.Source) *typed.Converter {
	converter := c.converterOfTypes(source)
	if c.Floor != nil {
		return converter.WithGuard(c.Floor.Field, c.Floor.Check)
	}
	return converter
}

func (c *Component) converterOfTypes(source *gstorm.Source) *typed.Converter {
	in := c.TypedInput(source.Component, source.Stream)
	if in == nil {
		return nil
	}
	converter := typed.NewConverter(source.Fields, in.Types, in.Keys, in.Builtin)
	for name := range in.Types {
		if converter != nil && in.Zone != nil && typed.Of(in.Types, name).Kind == value.TimestampKind {
			converter.ReadTimesBy(name, in.Zone)
		}
	}
	if converter != nil && in.TimeFormat != nil {
		converter.ReadTimesBy(in.TimeField, in.TimeFormat)
	}
	knowsDateColumns := c.isOneOf("postgres", "mysql") && c.Implementation.Options["changes"] != true
	if converter != nil && knowsDateColumns { // the midnight of a local day is on another date in UTC
		converter.KeepOffsets()
	}
	return converter
}

// KeyConverter is Converter for only the fields that the component uses as keys.
func (c *Component) KeyConverter(source *gstorm.Source) *typed.Converter {
	return c.Converter(source).OfKeys()
}

// WithTypes returns a configuration with the types of the component's streams, if they have any.
func (c *Component) WithTypes(config gstorm.Config) gstorm.Config {
	inputs, outputs := map[string]any{}, map[string]any{}
	for _, in := range c.Typed {
		if inputs[in.From] == nil {
			inputs[in.From] = map[string]any{}
		}
		inputs[in.From].(map[string]any)[in.Stream] = typed.Trees(in.Types)
	}
	for id, stream := range c.Outputs {
		if len(stream.Types) > 0 {
			outputs[id] = typed.Trees(stream.Types)
		}
	}
	if len(inputs)+len(outputs) == 0 {
		return config
	}
	return config.Merge(gstorm.Config{gstorm.FieldTypes: map[string]any{"inputs": inputs, "outputs": outputs}})
}

// OutputConverter returns a converter that refuses only those tuples of a stream that all its consumers would refuse; nil: there are none.
func (p *Plan) OutputConverter(c *Component, stream string) *typed.Converter {
	out := c.Outputs[stream]
	types := maps.Clone(out.Types)
	for i := range p.Components {
		if in := p.Components[i].TypedInput(c.ID, stream); in != nil {
			maps.DeleteFunc(types, func(field, declared string) bool { return in.Types[field] != declared })
		}
	}
	converter := typed.NewConverter(out.Fields, types, nil, false)
	if field, format := p.timeFormat(c, types, map[string]bool{}); converter != nil && format != nil {
		converter.ReadTimesBy(field, format)
	}
	return converter
}
