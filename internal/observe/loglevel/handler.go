package loglevel

import (
	"context"
	"log/slog"
)

// Logger returns a logger for a component. If the component has been given a level, only that level decides what is logged.
// Otherwise the logger works like inner. Handlers below a slog.MultiHandler must be wrapped with Open for this.
func (l *Levels) Logger(inner *slog.Logger, component string) *slog.Logger {
	return slog.New(&handler{levels: l, inner: inner.Handler(), component: component})
}

// handler decides which records of a component are logged.
type handler struct {
	levels    *Levels
	inner     slog.Handler
	component string
}

// decidedKey is the context key that marks a record which must be logged whatever the level of the handlers below is.
type decidedKey struct{}

// Enabled implements slog.Handler.
func (h *handler) Enabled(ctx context.Context, level slog.Level) bool {
	if name := h.levels.Of(h.component); name != "" {
		return level >= Slog(name)
	}
	return h.inner.Enabled(ctx, level)
}

// Handle implements slog.Handler.
func (h *handler) Handle(ctx context.Context, r slog.Record) error {
	if h.levels.Of(h.component) != "" {
		ctx = context.WithValue(ctx, decidedKey{}, true)
	}
	return h.inner.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &handler{h.levels, h.inner.WithAttrs(attrs), h.component}
}

// WithGroup implements slog.Handler.
func (h *handler) WithGroup(name string) slog.Handler {
	return &handler{h.levels, h.inner.WithGroup(name), h.component}
}

// Open returns a handler that also accepts the records that a component's Logger has decided to log. The inner handler must write
// records below its own level if it is given them.
func Open(inner slog.Handler) slog.Handler { return open{inner} }

type open struct{ slog.Handler }

// Enabled implements slog.Handler.
func (o open) Enabled(ctx context.Context, level slog.Level) bool {
	return ctx.Value(decidedKey{}) != nil || o.Handler.Enabled(ctx, level)
}

// WithAttrs implements slog.Handler.
func (o open) WithAttrs(attrs []slog.Attr) slog.Handler { return open{o.Handler.WithAttrs(attrs)} }

// WithGroup implements slog.Handler.
func (o open) WithGroup(name string) slog.Handler { return open{o.Handler.WithGroup(name)} }
