// Package logattrs collects all attributes of a log record in one list, for implementations of slog.Handler.
package logattrs

import (
	"log/slog"
	"slices"
)

// List has the attributes and open groups of a slog.Handler. The zero value has none. Methods return a new list and don't change
// the old one.
type List struct {
	attrs []slog.Attr
	group string // the names of the open groups, each with a dot after it
}

// With implements the work of Handler.WithAttrs.
func (l List) With(attrs []slog.Attr) List {
	l.attrs = slices.Clip(l.attrs)
	for _, a := range attrs {
		l.attrs = appendFlat(l.attrs, l.group, a)
	}
	return l
}

// Group implements the work of Handler.WithGroup.
func (l List) Group(name string) List {
	if name != "" {
		l.group += name + "."
	}
	return l
}

// Of returns all attributes of a record, beginning with those of the handler. The key of an attribute in a group begins with the
// name of the group and a dot. Values are resolved. Attributes without a key are left out.
func (l List) Of(r slog.Record) []slog.Attr {
	all := slices.Clip(l.attrs)
	r.Attrs(func(a slog.Attr) bool {
		all = appendFlat(all, l.group, a)
		return true
	})
	return all
}

func appendFlat(list []slog.Attr, prefix string, a slog.Attr) []slog.Attr {
	v := a.Value.Resolve()
	switch {
	case v.Kind() == slog.KindGroup:
		if a.Key != "" {
			prefix += a.Key + "."
		}
		for _, member := range v.Group() {
			list = appendFlat(list, prefix, member)
		}
	case a.Key != "":
		list = append(list, slog.Attr{Key: prefix + a.Key, Value: v})
	}
	return list
}
