package tree

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/host/trace"
)

// However messages are put into trees, and in whatever order they are acked: each keeps its line, the watermark does not pass that of
// a tuple in flight, and the counts are those of messages.
func TestSharedTreesTrackEachMessage(t *testing.T) {
	type flying struct {
		acker.Lineage
		position string
	}
	rapid.Check(t, func(t *rapid.T) {
		const lag = 10
		var now, line, latest int64
		tracker := NewTracker(1, 0, func() int64 { return now }, 1)
		tracker.Origin, tracker.Fields, tracker.Epoch = progress.NewOrigin(lag), true, 1e9
		tracker.Sample = trace.NewSampler(rapid.IntRange(0, 20).Draw(t, "traces"), func(n int) int { return n / 2 })
		shared, marks, file := tracker.Share(), progress.NewMarks(lag), new("0.json")
		var tuples []flying
		var messages uint64
		ack := func(i int) {
			for e := range tuples[i].Edges() {
				tracker.Apply([]acker.Update{{Root: e.Root, Xor: e.ID}})
			}
			tuples = slices.Delete(tuples, i, i+1)
		}
		t.Repeat(map[string]func(*rapid.T){
			"emit": func(t *rapid.T) {
				at, targets := 1000+latest+rapid.Int64Range(-30, 30).Draw(t, "time"), rapid.IntRange(1, 2).Draw(t, "targets")
				for range rapid.SampledFrom([]int{1, 3, MostShared}).Draw(t, "messages") {
					line, messages, latest = line+1+at%2, messages+1, max(latest, at-1000)
					for _, l := range shared.Open(now, &Message{File: file, Line: line}, at, marks.Note("", at, tracker.Epoch), targets, nil) {
						tuples = append(tuples, flying{l, fmt.Sprintf("%s, line %d", *file, line)})
					}
				}
			},
			"emit a block": func(t *rapid.T) {
				stamps, first := make([]acker.Stamp, rapid.SampledFrom([]int{1, 3, MostShared}).Draw(t, "rows")), line+1
				for i := range stamps {
					at := 1000 + latest + int64(i%7-3)
					stamps[i], latest = acker.Stamp{Time: at, Watermark: marks.Note("", at, tracker.Epoch), Place: int64(i)}, max(latest, at-1000)
				}
				line, messages = line+int64(len(stamps)), messages+uint64(len(stamps))
				shared.Add(now, &Message{File: file, Line: first}, stamps)
				l := shared.Edges(1)[0]
				i := rapid.IntRange(0, len(stamps)-1).Draw(t, "last in flight")
				l.Restamp(stamps[i])
				tuples = append(tuples, flying{l, fmt.Sprintf("%s, line %d", *file, first+int64(i))})
			},
			"next file": func(*rapid.T) { file, line = new(fmt.Sprint(messages, ".json")), 0 },
			"close":     func(*rapid.T) { shared.Close() },
			"wait":      func(*rapid.T) { now += 60_000 },
			"ack": func(t *rapid.T) {
				for n := rapid.IntRange(0, len(tuples)).Draw(t, "acks"); n > 0; n-- {
					ack(int(now) % len(tuples))
				}
			},
			"": func(t *rapid.T) {
				low := tracker.ReportTime(false).Low
				for _, f := range tuples[:min(len(tuples), 300)] {
					for e := range f.Edges() {
						m := tracker.Owner(e.Root)
						if m.File == nil || fmt.Sprintf("%s, line %d", *m.File, m.Line+f.Place()) != f.position || low > f.Watermark() {
							t.Fatalf("%s has the message %+v, the place %d and the watermark %d, and the task's is %d", f.position, m, f.Place(), f.Watermark(), low)
						}
					}
				}
			},
		})
		for shared.Close(); len(tuples) > 0; {
			ack(len(tuples) - 1)
		}
		ended := uint64(0)
		for _, o := range tracker.Outcomes(nil) {
			ended += 1 + uint64(o.More)
		}
		if counts, open := tracker.Counts(); counts != (acker.Counts{Opened: messages, Acked: messages}) || open != 0 || ended != messages {
			t.Fatalf("%d messages: %+v, %d open, %d ended", messages, counts, open, ended)
		}
		if low := tracker.ReportTime(false).Low; messages > 0 && low != marks.Note("", 0, tracker.Epoch) {
			t.Fatalf("the watermark ends at %d, and not at that of the last tuple", low)
		}
	})
}

// Filling a block takes time, during which bolts may be told that the time of its beginning is over.
func TestRowsWithProcessingTimeAreNeverLate(t *testing.T) {
	tracker := NewTracker(1, 0, func() int64 { return 5_000_000 }, 1)
	tracker.Origin, tracker.Epoch = progress.NewOrigin(0), 1e9
	low, stamps := tracker.ReportTime(false).Low, make([]acker.Stamp, 1)
	tracker.Share().Add(0, &Message{}, stamps)
	if stamps[0].Time < low {
		t.Errorf("a row has the time %d after the watermark %d", stamps[0].Time, low)
	}
}
