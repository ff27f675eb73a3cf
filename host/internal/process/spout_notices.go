package process

import (
	"log/slog"

	"github.com/gstorm/gstorm"
)

// State changes when a spout without offsets gets its acks and fails. Whether that matters depends on its source, which the host can't
// see. This file tells the spout's author when it happens.

// warnOfRetries warns once when a tuple keeps failing for which Storm would have called the spout's fail.
func (s *spoutSession) warnOfRetries() {
	awaitsTrees := s.takesFails || s.Env.Checkpoints == nil && s.RetriesForever() && !s.positions
	if s.warnedOfRetries || !awaitsTrees || !s.loop.HasReliableMessages() {
		return
	}
	if _, retried := s.loop.Tracker.Load(); retried == 0 {
		return
	}
	s.warnedOfRetries = true
	s.Log.Warn("a message of this spout is stuck at a bolt. With state, the bolt gets the same tuple again, and the spout's fail is only called for poison " +
		"in a tree without branches. If the source redelivers after a visibility timeout, skip the pending ids, or each copy counts. " +
		"If the tuple has values that expire, fetch them in the bolt. If the spout waits for the message, set " + gstorm.RetryMax)
}

// logLastAcks reports the acks that a checkpoint has held back until after the spout's last call for tuples.
func (s *spoutSession) logLastAcks() {
	if s.acksSinceNext > 0 && !s.positions && s.Env.Drain.State().Resumes() {
		s.Log.Info("the spout has got acks after its last call for tuples: if it collects acks, it has to commit them when it closes, or its source repeats these messages",
			slog.Int("acks", s.acksSinceNext))
	}
}

// warnOfLateEmit warns of an emit that no checkpoint will have, and that the spout's source may not repeat.
func (s *spoutSession) warnOfLateEmit() {
	if !s.positions && s.Env.Drain.State().Carried() {
		s.WarnOnce("late emit "+s.Component.ID, s.p.PID(), "this spout has emitted after the last checkpoint of the stop, so the tuple is lost unless its source repeats it: "+
			"poll with a timeout of a few seconds")
	}
}
