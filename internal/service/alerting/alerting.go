// Package alerting runs the diagnosis periodically, stores the alerts that begin and end, and sends them to webhooks. A run and the leader of
// a cluster differ only in their Store.
//
// Each webhook has a goroutine, which sends the stored notices in order and retries without end. So one that is down delays nothing else. A
// notice is sent at least once: it is sent again if the process ends before its delivery is stored.
package alerting

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/observe/alerts"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

// Store keeps the ledger. Its methods are called from several goroutines.
type Store interface {
	// Ledger returns the present ledger.
	Ledger() *alerts.Ledger
	// Change applies a change, and makes an event of each notice. After an error the change may or may not be applied.
	Change(c *alerts.Change) error
}

// Alerter has what the loop needs. Cluster and Webhooks may be empty.
type Alerter struct {
	// Examine returns the reports about all topologies, given the alerts that fire. It returns false if it can't tell now.
	Examine  func(ctx context.Context, firing []alerts.Alert) ([]alerts.Report, bool)
	Store    Store
	Webhooks []*Webhook
	Cluster  string // its name
	Logger   *slog.Logger

	tracker   alerts.Tracker
	transport http.RoundTripper // nil: the network
}

const (
	// examineEvery is how often the diagnosis runs.
	examineEvery = 2 * time.Second
	// lookEvery is how often the goroutine of a webhook looks for new notices.
	lookEvery = 250 * time.Millisecond
	// mostRejections is after how many rejections a notice is dropped, so that it does not block all later ones.
	mostRejections = 5
)

var retries = backoff.Policy{First: time.Second, Max: 15 * time.Second}

// Run examines and sends until ctx ends.
func (a *Alerter) Run(ctx context.Context) {
	var senders sync.WaitGroup
	defer senders.Wait()
	for _, w := range a.Webhooks {
		senders.Go(func() { a.serve(ctx, w, false) })
	}
	every := time.NewTicker(examineEvery)
	defer every.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-every.C:
			a.step(ctx)
		}
	}
}

// Finish examines a last time, and sends what is pending until ctx ends, without retries. It may be called after Run has returned.
func (a *Alerter) Finish(ctx context.Context) {
	a.step(ctx)
	var senders sync.WaitGroup
	defer senders.Wait()
	for _, w := range a.Webhooks {
		senders.Go(func() { a.serve(ctx, w, true) })
	}
}

func (a *Alerter) step(ctx context.Context) {
	reports, known := a.Examine(ctx, a.Store.Ledger().Firing)
	if !known || ctx.Err() != nil {
		return
	}
	l := a.Store.Ledger()
	due := a.tracker.Step(time.Now().UTC().Truncate(time.Millisecond), l, reports)
	if len(due) > 0 || len(l.Pending) > 0 && !a.sameWebhooks(l) {
		a.change(&alerts.Change{Notices: due})
	}
}

// sameWebhooks reports whether the ledger waits for no webhook that was removed.
func (a *Alerter) sameWebhooks(l *alerts.Ledger) bool {
	known := 0
	for _, w := range a.Webhooks {
		if _, has := l.Delivered[w.id]; has {
			known++
		}
	}
	return known == len(l.Delivered)
}

// change stores a change. After an error the ledger shows what is missing, and the caller repeats that.
func (a *Alerter) change(c *alerts.Change) {
	for _, w := range a.Webhooks {
		c.Webhooks = append(c.Webhooks, w.id)
	}
	err := a.Store.Change(c)
	if err != nil {
		a.Logger.Debug("alerts could not be stored", "error", err)
	}
}

// sender is the state of the goroutine of a webhook.
type sender struct {
	*Alerter
	webhook    *Webhook
	client     *http.Client
	log        *slog.Logger
	sent       uint64 // the number of the last notice, also if that is not stored yet
	refreshed  time.Time
	rejections int
}

// serve sends to a webhook until ctx ends. With last, it returns when nothing is pending, and at the first failure.
func (a *Alerter) serve(ctx context.Context, w *Webhook, last bool) {
	s := &sender{Alerter: a, webhook: w, client: newClient(a.transport), log: a.Logger.With(slog.String("webhook", w.String()))}
	defer s.client.CloseIdleConnections()
	for failures := 0; ; {
		sent, err := s.next(ctx)
		pause := lookEvery
		switch {
		case ctx.Err() != nil, last && !sent:
			return
		case err != nil:
			if failures++; failures == 1 {
				s.log.Warn("a webhook does not take alerts; they are kept, and sent again until it does", "error", err)
			}
			pause = retries.Delay(failures)
		case sent:
			if failures > 0 {
				s.log.Info("a webhook takes alerts again")
			}
			failures = 0
			continue
		}
		if backoff.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// next sends the next notice, or refreshes the alerts of an Alertmanager. It reports whether it has sent something.
func (s *sender) next(ctx context.Context) (sent bool, err error) {
	l, id := s.Store.Ledger(), s.webhook.id
	stored, known := l.Delivered[id]
	if s.sent > stored {
		s.change(&alerts.Change{Delivered: map[string]uint64{id: s.sent}})
	}
	s.sent = max(s.sent, stored)
	n := l.After(s.sent)
	if !known || n == nil {
		return s.refresh(ctx, l)
	}
	err = s.webhook.post(ctx, s.client, s.webhook.message(s.Cluster, n, time.Now()))
	if errors.Is(err, errRejected) {
		if s.rejections++; s.rejections == mostRejections {
			s.log.Error("an alert is not sent to a webhook, which keeps rejecting it; check the form in its line", slog.String("alert", n.String()), "error", err)
			err = nil
		}
	}
	if err != nil {
		return false, err
	}
	if missed := n.Number - s.sent - 1; missed > 0 {
		s.log.Error("a webhook was down for so long that its oldest alerts were dropped", slog.Uint64("dropped", missed))
	}
	s.sent, s.rejections = n.Number, 0
	s.change(&alerts.Change{Delivered: map[string]uint64{id: s.sent}})
	return true, nil
}

func (s *sender) refresh(ctx context.Context, l *alerts.Ledger) (sent bool, err error) {
	now := time.Now()
	if s.webhook.form != alertmanagerForm || len(l.Firing) == 0 || now.Sub(s.refreshed) < refreshEvery {
		return false, nil
	}
	var all []postableAlert
	for _, a := range l.Firing {
		all = append(all, postableOf(s.Cluster, &alerts.Notice{Alert: a}, now))
	}
	if err := s.webhook.post(ctx, s.client, all); err != nil {
		return false, err
	}
	s.refreshed = now
	return true, nil
}
