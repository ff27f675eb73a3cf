package native

import (
	"maps"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/sink"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// A dead letter of a sink that upserts is outdated once its key has a newer row, whether that is written or a letter too. Its replay then
// writes nothing. Only the goroutine that writes uses this file.

// keyedLetter is the newest dead letter of a key.
type keyedLetter struct {
	id      string
	columns []string
}

// rowOf is sinkorder.Sink.RowOf for any sink.
func (b *writerBolt) rowOf(t *gstorm.Tuple) (key string, columns []string) {
	if s, ok := b.writer.(sinkorder.Sink); ok {
		return s.RowOf(t)
	}
	return "", nil
}

// findKeyedLetters notes the keys of the restored dead letters.
func (b *writerBolt) findKeyedLetters() {
	b.keyedLetters = map[string]keyedLetter{}
	if b.Env.Journal == nil {
		return
	}
	for _, l := range b.Env.Journal.All() {
		if l.Component != b.Component.ID || l.Outdated {
			continue
		}
		if t, err := b.tupleOf(&l); err == nil { // otherwise it can't be replayed
			b.noteRow(t, &l)
		}
	}
}

// outdateLetters is called with a group that is written, but for its refused tuples. letters are those of them that were given up, by index.
func (b *writerBolt) outdateLetters(g *sink.Group, refused gstorm.TupleErrors, letters map[int]*deadletters.Letter) {
	maps.DeleteFunc(b.keyedLetters, func(_ string, l keyedLetter) bool { return !b.Env.Journal.Has(l.id) })
	if len(b.keyedLetters)+len(letters) == 0 || b.Env.Journal == nil {
		return
	}
	for i, t := range g.Tuples() {
		if refused[i] == nil || letters[i] != nil {
			b.noteRow(t, letters[i])
		}
	}
}

// noteRow records the newest tuple of a key. letter is nil if the tuple is written.
func (b *writerBolt) noteRow(t *gstorm.Tuple, letter *deadletters.Letter) {
	key, columns := b.rowOf(t)
	older, has := b.keyedLetters[key]
	keepsColumn := func(name string) bool { return columns != nil && !slices.Contains(columns, name) }
	if has && !slices.ContainsFunc(older.columns, keepsColumn) {
		b.Env.Journal.Outdate(older.id)
	}
	delete(b.keyedLetters, key) // the replay of a letter that is only partly outdated has a warning
	if letter != nil && key != "" {
		b.keyedLetters[key] = keyedLetter{letter.ID, slices.Clone(columns)}
	}
}
