package reload

import (
	"context"
	"encoding/json"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/history"
)

// replay is what the reader of a rebuild needs. It stores no digests.
//
// If a file was replaced after the cut, a consumer that upserts gets the current rows. The live spout then emits the difference between
// the cut and these rows, which changes nothing more.
type replay struct {
	history.Range
	past history.Source
}

// Replay implements history.Source.
func (s *spout) Replay(of history.Range) error {
	s.replay = &replay{of, s.usualReader().(history.Source)}
	return s.replay.past.Replay(of)
}

// Survey implements history.Source.
func (s *spout) Survey(ctx context.Context, task *gstorm.TaskContext) (history.Extent, error) {
	extent, _, err := s.survey(ctx, task)
	return extent, err
}

// survey also reports whether the current rows take the place of the past.
func (s *spout) survey(ctx context.Context, task *gstorm.TaskContext) (_ history.Extent, readsCurrent bool, _ error) {
	extent, err := s.replay.past.Survey(ctx, task)
	hasCurrent := s.Files != nil && !s.isLog() && len(s.Files()) > 0
	if extent.Missing != nil && hasCurrent && s.replay.Table {
		return history.Extent{Snapshot: true}, true, err
	}
	return extent, false, err
}

// startReplay is start for a replay.
func (s *spout) startReplay(offsets map[string]json.RawMessage) error {
	_, readsCurrent, err := s.survey(s.ctx, s.task)
	if err != nil {
		return err
	}
	if readsCurrent {
		s.tracks = true // a load against empty digests, so that an incomplete file is noticed. Its rows are upserts, which a restart may emit again
		return s.awaitLoad()
	}
	return s.open(s.replay.past, passing, offsets)
}

// Replayed implements history.Source.
func (s *spout) Replayed() float64 {
	switch {
	case s.loaded:
		return 1
	case s.replay != nil && s.reader == gstorm.Spout(s.replay.past):
		return s.replay.past.Replayed()
	}
	return -1
}
