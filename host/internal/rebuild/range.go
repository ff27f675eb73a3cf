package rebuild

import (
	"encoding/json"
	"log/slog"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/timerange"
)

// This file has what a gate does for plan.Exit.Range.

// earliestKey is the key under which a gate stores gate.earliest.
const earliestKey = `["earliest"]`

func (g *gate) timeOf(t *gstorm.Tuple) int64 { return timerange.OfRow(t, g.exit.Range.Field) }

// noteTime reports whether a result of the history may be in the range.
func (g *gate) noteTime(t *gstorm.Tuple) bool {
	if g.exit.Range == nil {
		return true
	}
	at := g.timeOf(t)
	isCounted := at != timerange.Beginning && (at >= g.exit.Range.From || !g.exit.Range.IsNearGap)
	if isCounted && at < g.earliest {
		g.earliest, g.isEarliestStored = at, false
	}
	if at != timerange.Beginning && g.compared != nil {
		g.spacing.Add(at)
	}
	g.hasUntimed = g.hasUntimed || g.isUntimed(at)
	return at >= g.exit.Range.From || g.isUntimed(at)
}

// hasTimeInKey reports whether the field of the range is a part of the exit's key. The exit has a range.
func (g *gate) hasTimeInKey() bool { return slices.Contains(g.exit.Key, g.exit.Range.Field) }

// isUntimed reports whether a result with some time has none yet, as an open order lacks that of its delivery. Each range has such rows.
func (g *gate) isUntimed(at int64) bool { return at == timerange.Beginning && !g.hasTimeInKey() }

// hasAllUntimed reports whether the history gives all such rows, so that the others of the target are obsolete. If it gives none, those may
// have been imported.
func (g *gate) hasAllUntimed() bool {
	r := g.exit.Range
	isComplete := !r.HasGaps && r.GoneUntil == 0
	return g.hasUntimed && isComplete
}

// keepsEarlier reports whether results before the range matter. If the key lacks the time, the target may have such a row with a time of the
// range, as before the fix of a time zone. That row differs, and is not obsolete. And a comparison counts the earlier rows that differ.
func (g *gate) keepsEarlier() bool {
	if isOfDatabase := g.exit.Upserts && !g.exit.View; g.exit.Range == nil || !isOfDatabase {
		return false
	}
	return g.compared != nil || g.pruner != nil && !g.hasTimeInKey()
}

// writesFrom returns the time of the first rows that the sink gets. It is final after the replay.
func (g *gate) writesFrom() int64 {
	if g.exit.Range == nil {
		return timerange.Beginning
	}
	return g.exit.Range.WritesFrom(g.earliest)
}

// deletesFrom is writesFrom for the rows that the sink loses; timerange.None: it loses none.
func (g *gate) deletesFrom() int64 {
	if g.exit.Range == nil {
		return timerange.Beginning
	}
	return g.exit.Range.DeletesFrom(g.earliest)
}

// skipsEarliest reports whether the rows with the earliest time are in the range, and are not written.
func (g *gate) skipsEarliest() bool { return g.exit.Range != nil && g.writesFrom() > g.exit.Range.From }

// isSkipped reports whether a kept result is one of these rows.
func (g *gate) isSkipped(record []byte) bool {
	if !g.skipsEarliest() {
		return false
	}
	t, _, _, err := readRecord(slices.Clone(record))
	t.Source = g.source
	if err != nil {
		return false
	}
	at := g.timeOf(&t)
	return at < g.writesFrom() && !g.isUntimed(at)
}

// isKeyFrom reports whether the row of a view with some key is not before a time.
func (g *gate) isKeyFrom(key string, from int64) bool {
	if from == timerange.Beginning {
		return true
	}
	var values []any
	place := slices.Index(g.exit.Key, g.exit.Range.Field)
	if json.Unmarshal([]byte(key), &values) != nil || place < 0 || place >= len(values) {
		return false
	}
	at, ok := timerange.TimeOf(values[place])
	return ok && at >= from
}

func (g *gate) warnOfEarliest() {
	if g.skipsEarliest() {
		g.Env.Log.Warn("the history has no row before the range, so its earliest rows may lack input that is gone, and stay as they are until a new row replaces them "+
			"with what the history gives: if they are complete, rebuild again with --accept gaps; otherwise restore that input, and rebuild again",
			slog.String("component", g.sink.ID), slog.String(g.exit.Range.Field, g.exit.Range.Bound(g.earliest).Value))
	}
}
