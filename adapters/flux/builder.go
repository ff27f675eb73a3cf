package flux

import (
	"slices"

	"github.com/gstorm/gstorm"
)

// builder makes the topology of a definition.
type builder struct {
	*report
	definition *definition
	resources  string
	beans      map[string]*node // the components section, by id
	unknown    map[string]bool  // the spouts and bolts of unknown classes, by id
	made       *gstorm.Topology
	byID       map[string]*gstorm.Component // the components of made, after all were added
}

func newBuilder(d *definition, resources string, r *report) *builder {
	b := &builder{report: r, definition: d, resources: resources, beans: map[string]*node{}, unknown: map[string]bool{}}
	b.made = &gstorm.Topology{
		Version: gstorm.DescriptionVersion, Language: "yaml", Config: gstorm.Config{}, Components: []gstorm.Component{},
	}
	return b
}

func (b *builder) topology() *gstorm.Topology {
	d := b.definition
	b.made.Name = d.name.string(b.report, "name")
	for _, e := range d.config {
		b.made.Config[e.key] = e.value.any()
	}
	for _, n := range d.components {
		if n.is(mapping, b.report, "a component") && !n.get("id").empty() {
			b.beans[n.get("id").text] = n
		}
	}
	for _, n := range d.spouts {
		b.component(n, gstorm.SpoutKind)
	}
	for _, n := range d.bolts {
		b.component(n, gstorm.BoltKind)
	}
	b.byID = make(map[string]*gstorm.Component, len(b.made.Components))
	for i := range b.made.Components {
		if c := &b.made.Components[i]; b.byID[c.ID] == nil {
			b.byID[c.ID] = c
		}
	}
	for _, n := range d.streams {
		b.stream(n)
	}
	for _, n := range d.scripts {
		if n.is(scalar, b.report, "a script") {
			b.made.Scripts = append(b.made.Scripts, gstorm.Script{Text: n.text, At: n.at})
		}
	}
	for _, n := range d.queries {
		if n.is(scalar, b.report, "a query") {
			b.made.Queries = append(b.made.Queries, gstorm.Query{Text: n.text, At: n.at})
		}
	}
	b.settleWindows()
	b.settleOutputs()
	b.settlePartialKeys()
	return b.made
}

// settleOutputs completes the outputs of components from the inputs of others. In Flux a shell component can't declare a direct stream, and
// Storm does not require it. So a stream is direct if an input has the direct grouping. A component of an unknown class gets all streams
// that inputs name, so that only the class is reported, and not each stream.
func (b *builder) settleOutputs() {
	for _, c := range b.made.Components {
		for _, in := range c.Inputs {
			source := b.byID[in.From]
			if source == nil {
				continue
			}
			if b.unknown[in.From] {
				assume(source, in)
			}
			if s, ok := source.Outputs[in.StreamID()]; ok && in.Grouping == gstorm.Direct && source.Implementation.Type != gstorm.BuiltinImplementation {
				s.Direct = true
				source.Outputs[in.StreamID()] = s
			}
		}
	}
}

// assume adds the stream of an input, with its fields, to the outputs of a component.
func assume(c *gstorm.Component, in gstorm.Input) {
	if c.Outputs == nil {
		c.Outputs = map[string]gstorm.Stream{}
	}
	s := c.Outputs[in.StreamID()]
	if s.Fields == nil {
		s.Fields = gstorm.Fields{}
	}
	for _, f := range in.Fields {
		if !s.Fields.Contains(f) {
			s.Fields = append(s.Fields, f)
		}
	}
	c.Outputs[in.StreamID()] = s
}

// settlePartialKeys gives partial key groupings without fields the first field of their stream, as Storm does.
func (b *builder) settlePartialKeys() {
	for _, c := range b.made.Components {
		for i := range c.Inputs {
			in := &c.Inputs[i]
			source := b.byID[in.From]
			if in.Grouping != gstorm.PartialKey || len(in.Fields) > 0 || source == nil {
				continue
			}
			if s := source.Outputs[in.StreamID()]; len(s.Fields) > 0 {
				in.Fields = slices.Clone(s.Fields[:1])
			}
		}
	}
}

// fields reads names from a list, or from a reference to a bean of Storm's class Fields. what names n in messages.
func (b *builder) fields(n *node, what string) gstorm.Fields {
	fields := gstorm.Fields{}
	return append(fields, b.words(n, what, 0)...)
}

// words reads texts from a list of scalars, or from a reference to a bean. depth is the number of references before n.
func (b *builder) words(n *node, what string, depth int) []string {
	if n.empty() {
		return nil
	}
	if n.kind == mapping {
		return b.referred(n, what, depth)
	}
	var words []string
	for _, item := range n.list(b.report, what) {
		if item.empty() {
			b.errorf(item.at, "%s holds nothing where a name is expected", what)
		} else if item.is(scalar, b.report, "an item of "+what) {
			words = append(words, item.text)
		}
	}
	return words
}

// referred reads the words of the bean that n refers to by {ref: id}.
func (b *builder) referred(n *node, what string, depth int) []string {
	ref := n.get("ref")
	if ref.empty() {
		b.errorf(n.at, "%s is a mapping, it must be a list or a ref", what)
		return nil
	}
	bean := b.beans[ref.text]
	switch {
	case bean == nil:
		b.errorf(ref.at, "%s: there is no component %q", what, ref.text)
	case !means(bean.get("className").string(b.report, "className"), fieldsClass):
		b.errorf(ref.at, "%s: component %q is a Java object; only one of the class %s can be used here", what, ref.text, fieldsClass)
	case depth > len(b.beans):
		b.errorf(ref.at, "%s: component %q refers to itself", what, ref.text)
	default:
		var words []string
		for _, argument := range bean.get("constructorArgs").list(b.report, "constructorArgs") {
			if argument.kind == scalar {
				words = append(words, argument.text)
			} else {
				words = append(words, b.words(argument, what, depth+1)...)
			}
		}
		return words
	}
	return nil
}
