package leading

import (
	"context"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/alerts"
	"github.com/gstorm/gstorm/internal/service/alerting"
)

// alert runs the diagnosis and sends its alerts until ctx ends.
func (l *Loop) alert(ctx context.Context) {
	a := alerting.Alerter{Examine: l.monitor.Examiner(), Store: alertStore{l}, Webhooks: l.Webhooks, Cluster: l.member.Cluster, Logger: l.member.Log}
	a.Run(ctx)
}

// alertStore keeps the ledger of alerts in the replicated state, so that the next leader continues with it.
type alertStore struct{ loop *Loop }

// Ledger implements alerting.Store.
func (s alertStore) Ledger() *alerts.Ledger {
	state, _ := s.loop.member.Consensus.State()
	return &state.Alerts
}

// Change implements alerting.Store.
func (s alertStore) Change(c *alerts.Change) error { return s.loop.attach(&fsm.Entry{Alerts: c}) }
