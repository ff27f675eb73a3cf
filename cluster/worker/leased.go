package worker

import (
	"context"
	"errors"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/cluster/worker/leaseclient"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/internal/service/standing"
)

// leased is the host's worker as a leaseclient.Worker.
type leased struct {
	*host.Worker
	of      *worker
	expects bool // Expect was called
}

// Run implements leaseclient.Worker. It sends a last report before the leader hears of the end.
func (l *leased) Run(ctx context.Context) error {
	err := l.Worker.Run(ctx)
	if ctx.Err() == nil { // otherwise it was cut, and there is no time
		l.of.reportOnce(ctx)
	}
	var failed *host.FailedError
	if errors.As(err, &failed) && failed.Final {
		err = &leaseclient.FailedError{Cause: err}
	}
	return err
}

// Drain implements leaseclient.Worker.
func (l *leased) Drain(reason string, ending *fsm.Ending) {
	if ending != nil && !ending.Suspend {
		l.Forget(ending.How == fsm.Finished)
	}
	l.Worker.Drain(reason)
}

// SetLogLevels implements leaseclient.Worker.
func (l *leased) SetLogLevels(levels []loglevel.Level) { l.of.levels.Set(levels) }

// SetQueries implements leaseclient.Worker.
func (l *leased) SetQueries(list []standing.Query) { l.of.queries.Set(list) }

// SetPeers implements leaseclient.Worker.
func (l *leased) SetPeers(peers []message.Peer) {
	var list []transfer.Peer
	for _, p := range peers {
		list = append(list, transfer.Peer(p))
	}
	l.Worker.SetPeers(list)
}

// Progress implements leaseclient.Worker.
func (l *leased) Progress() (message.Progress, <-chan struct{}) {
	p, changed := l.Worker.Progress()
	return message.Progress(p), changed
}
