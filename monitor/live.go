package monitor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"time"

	"github.com/gstorm/gstorm/internal/service/rights"
)

// Topic is what a live page shows. All subscribers of a Topic get the same documents.
type Topic struct {
	Topology, Component string // both "": the overview
	Board               string // "": the document of the topology or component
	Role                string // of the client

	limits string // the rights of a client that may not see all topologies
}

// Document is a document as JSON, on one line.
type Document struct {
	Name string // overview, topology, component or board; gone: the topology has ended, and this is the last document
	JSON []byte
}

// Subscription gets the documents of a Topic, one every second.
type Subscription struct {
	monitor   *Monitor
	topic     Topic
	documents chan Document // closed after the last one
	dropped   chan struct{} // closed when the subscriber did not keep up, or when nothing is collected any more
}

// behind is how many documents a subscriber may be behind before it is dropped. A page that is still open subscribes again.
const behind = 4

// quiet is after how long without a document a subscription ends, because another agent may have become the leader.
const quiet = 30 * time.Second

// Subscribe returns the present document of a topic, and a Subscription for the next ones, which the caller closes.
func (m *Monitor) Subscribe(ctx context.Context, t Topic) (Document, *Subscription, error) {
	if u := rights.Of(ctx); !u.May(rights.Status, "") {
		t.limits = cmp.Or(u.String(), "none")
	}
	c := m.fresh(ctx, t.Topology)
	first, err := m.document(c, t)
	if err != nil {
		return first, nil, err
	}
	return first, m.enter(t), nil
}

// Next waits for the next document. It returns false when there will be none, or when ctx ends.
func (s *Subscription) Next(ctx context.Context) (Document, bool) {
	silence := time.NewTimer(quiet)
	defer silence.Stop()
	select {
	case <-ctx.Done():
	case <-silence.C:
	case <-s.dropped:
	case d, more := <-s.documents:
		return d, more
	}
	return Document{}, false
}

// Close ends the subscription.
func (s *Subscription) Close() {
	m := s.monitor
	m.mu.Lock()
	defer m.mu.Unlock()
	if all := m.subscribers[s.topic]; all != nil {
		delete(all, s)
		if len(all) == 0 {
			delete(m.subscribers, s.topic)
		}
	}
}

func (m *Monitor) enter(t Topic) *Subscription {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := &Subscription{monitor: m, topic: t, documents: make(chan Document, behind), dropped: make(chan struct{})}
	if m.subscribers[t] == nil {
		m.subscribers[t] = map[*Subscription]bool{}
	}
	m.subscribers[t][s] = true
	return s
}

// dismiss drops all subscribers, because nothing is collected any more. When they subscribe again, another agent may be the leader.
func (m *Monitor) dismiss() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, all := range m.subscribers {
		for s := range all {
			close(s.dropped)
		}
	}
	clear(m.subscribers)
}

// publish makes the documents of all topics that have subscribers, and sends them. It does not wait for subscribers.
func (m *Monitor) publish(c *Cluster) {
	m.mu.Lock()
	var topics []Topic
	for t := range m.subscribers {
		topics = append(topics, t)
	}
	m.mu.Unlock()
	for _, t := range topics {
		d, err := m.document(c, t)
		last := false
		if err != nil {
			var e *Error
			if !errors.As(discreet(t.granted(), err), &e) || e.Kind != NotFound {
				m.options.Logger.Error("an API response can't be built", "error", err)
				continue
			}
			d, last = encode("gone", e), true
		}
		m.send(t, d, last)
	}
}

// send gives a document to all subscribers of a topic. After the last one their subscriptions end.
func (m *Monitor) send(t Topic, d Document, last bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for s := range m.subscribers[t] {
		select {
		case s.documents <- d:
			if last {
				close(s.documents)
			}
		default:
			close(s.dropped)
			m.options.Logger.Debug("a client of the web UI that did not keep up was disconnected", slog.String("topology", t.Topology))
			delete(m.subscribers[t], s)
		}
	}
	if last {
		delete(m.subscribers, t)
	}
}

// document makes the document of a topic.
func (m *Monitor) document(c *Cluster, topic Topic) (Document, error) {
	now := time.Now()
	if topic.Topology == "" {
		m.mu.Lock()
		defer m.mu.Unlock()
		return encode("overview", viewOverview(c.visible(topic.granted()), m.records, now, topic.Role)), nil
	}
	find, err := m.find(c, topic.Topology)
	if err != nil {
		return Document{}, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	r := find()
	if topic.Board != "" {
		v, err := viewBoard(r, topic.Board, now)
		if err != nil {
			return Document{}, err
		}
		return encode("board", v), nil
	}
	if topic.Component == "" {
		return encode("topology", viewTopology(r, c.Kind, now, topic.Role)), nil
	}
	v, err := viewDetail(r, c.Kind, topic.Component, now, topic.Role)
	if err != nil {
		return Document{}, err
	}
	return encode("component", v), nil
}

// encode writes a document as JSON, which is one line.
func encode(name string, v any) Document {
	text, err := json.Marshal(v)
	if err != nil { // a number that JSON can't express
		return Document{"problem", []byte(`{"kind":"failed","error":"the response can't be written"}`)}
	}
	return Document{name, text}
}
