package plan

import (
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// IsLetterStream reports whether the component is a spout that stands for the topology's dead letters.
func (c *Component) IsLetterStream() bool {
	impl := &c.Implementation
	return c.Kind == gstorm.SpoutKind && impl.Type == gstorm.BuiltinImplementation && trait.OfSpout(impl.Name).Has(trait.DeadLetters)
}

// LetterStreams returns the spouts that emit a component's dead letters. There are none for a component that gets dead letters, because
// its own would come back to it.
func (p *Plan) LetterStreams(of *Component) (streams []*Component) {
	for i := range p.Components {
		if c := &p.Components[i]; c.IsLetterStream() && len(c.Consumers[gstorm.DefaultStream]) > 0 {
			streams = append(streams, c)
		}
	}
	reaches := func(stream *Component) bool {
		return p.LeadsTo(stream.ID, func(c *Component) bool { return c.ID == of.ID })
	}
	if slices.ContainsFunc(streams, reaches) {
		return nil
	}
	return streams
}

// endLetterReadersLast moves the bolts that get dead letters to stages after those of all others, which can make dead letters until they end.
func (p *Plan) endLetterReadersLast() {
	if !slices.ContainsFunc(p.Components, func(c Component) bool { return c.IsLetterStream() }) {
		return
	}
	var readers []*Component
	last := 0
	for i := range p.Components {
		if c := &p.Components[i]; p.LetterStreams(c) == nil {
			readers = append(readers, c)
		} else {
			last = max(last, c.Stage)
		}
	}
	for _, c := range readers {
		c.Stage += last
	}
}

// OverwrittenSink returns the ID of a sink that upserts a component's rows without a bolt with state between them; "": there is none.
func (p *Plan) OverwrittenSink(c *Component) string {
	seen := map[*Component]bool{c: true}
	for next := []*Component{c}; len(next) > 0; next = next[1:] {
		from := next[0]
		if impl := &from.Implementation; from != c && trait.OfBolt(impl.Name).Has(trait.Upserts) && impl.Options["upsert"] != nil {
			return from.ID
		}
		if from.KeepsState() || from.ToldTime() || from.Implementation.Name == "count" {
			continue
		}
		for _, stream := range from.StreamIDs() {
			for _, consumer := range from.Consumers[stream] {
				if to := p.Component(consumer.Component); !seen[to] {
					seen[to], next = true, append(next, to)
				}
			}
		}
	}
	return ""
}
