package pods

import (
	"context"
	"sync/atomic"

	"github.com/hashicorp/yamux"

	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// sharedLetters is the leader's list, for a member.
type sharedLetters struct {
	ctx           context.Context
	session       *yamux.Session
	version, seen atomic.Uint64
}

// Entries implements deadletters.Store.
func (l *sharedLetters) Entries() ([]deadletters.Letter, error) {
	return call[[]deadletters.Letter](l.ctx, l.session, entriesMethod, true)
}

// Apply implements deadletters.Store.
func (l *sharedLetters) Apply(u deadletters.Update) error {
	_, err := call[bool](l.ctx, l.session, applyMethod, u)
	return err
}

// Changed implements deadletters.Store.
func (l *sharedLetters) Changed() bool {
	version := l.version.Load()
	return l.seen.Swap(version) != version
}

func letterHandlers(list *deadletters.List) handlers {
	return handlers{
		entriesMethod: answering(func(bool) ([]deadletters.Letter, error) { return list.Entries() }),
		applyMethod:   answering(func(u deadletters.Update) (bool, error) { return true, list.Apply(u) }),
	}
}
