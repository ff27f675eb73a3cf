package mqtt

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/eclipse/paho.golang/autopaho"
	"github.com/eclipse/paho.golang/paho"
)

// drainTime is how long a session without subscriptions must be quiet to count as empty. MQTT does not say when a queue ends.
const drainTime = time.Second

// former is the session of a task that no longer exists. The broker would go on giving it a share of the messages.
type former struct {
	*session
	seen  int64     // session.active at the last look
	since time.Time // when that has changed
}

// adopt connects to the sessions of former tasks that fall to this task, and unsubscribes them. Their queued messages arrive as the task's own.
func (s *subscription) adopt(ctx context.Context) error {
	for {
		f := &former{session: s.session(s.task.Index + (len(s.formers)+1)*s.task.Tasks)}
		present, err := f.resume(ctx, s.take)
		if err == nil && present {
			s.formers = append(s.formers, f)
			continue
		}
		f.discard.Store(err == nil) // asking has created it
		_ = f.Close()               // it never fails
		if errors.As(err, new(*autopaho.ConnackError)) {
			s.task.Logger.Info("sessions of former tasks are not looked for, because the broker refuses the client", slog.String("client", f.id), slog.Any("error", err))
		} else if err != nil {
			return err
		}
		break
	}
	for _, f := range s.formers {
		if err := f.sweep(ctx, s.filters.forms(s.filters.topics)); err != nil {
			return err
		}
	}
	return nil
}

// resume connects, and reports whether the broker had the session.
func (f *former) resume(ctx context.Context, take func(*session, paho.PublishReceived)) (bool, error) {
	present := make(chan bool, 1)
	err := f.connect(ctx, func(_ *autopaho.ConnectionManager, answer *paho.Connack) {
		select {
		case present <- answer.SessionPresent:
		default:
		}
	}, take)
	if err != nil {
		return false, err
	}
	return <-present, nil
}

// retire deletes the last former session if it is empty. The last one goes first, because adopt stops at the first that is missing.
func (s *subscription) retire(ctx context.Context) {
	if len(s.formers) == 0 {
		return
	}
	f := s.formers[len(s.formers)-1]
	if now := f.active.Load(); now != f.seen || f.open.Load() > 0 {
		f.seen, f.since = now, time.Now()
	}
	if time.Since(f.since) < drainTime {
		return
	}
	limited, cancel := context.WithTimeout(ctx, drainTime)
	defer cancel()
	// The answer shows that the session is quiet, and not the network.
	if answer, _ := f.manager.Unsubscribe(limited, &paho.Unsubscribe{Topics: s.filters.topics[:1]}); answer == nil || f.active.Load() != f.seen {
		f.since = time.Now()
		return
	}
	f.discard.Store(true)
	_ = f.Close() // it never fails
	s.formers = s.formers[:len(s.formers)-1]
	s.task.Logger.Info("the session of a former task is drained and deleted", slog.String("client", f.id))
}
