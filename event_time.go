package gstorm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
)

// TimeBolt is implemented by bolts that keep tuples until their time has come, such as windows. The bolt must have the setting
// ToldTime.
type TimeBolt interface {
	Bolt
	// Advance tells the bolt that no tuple older than to will come, but for late ones. It may emit with Collector.EmitAt. When the
	// spouts have finished, to is EndOfTime.
	Advance(ctx context.Context, to time.Time, out *Collector) error
}

// Partitioned is implemented by spouts whose tasks read several parts of a source beside each other, such as the partitions of a topic.
// Each part has its own order of time, so windows wait for the slowest one, as they do for the slowest task. A part that has been empty for
// gstorm.time.idle.secs is not waited for. This applies to spouts that run inside the host, as built-in ones and those of package local do.
// The goroutine that calls Next also calls these methods.
type Partitioned interface {
	Spout
	// Part returns the part of the tuple that is being emitted; "": the tuple comes again after a failure, or is of no part.
	Part() string
	// Unread returns the parts that have tuples left to emit, including those of which nothing was emitted so far.
	Unread() []string
}

// EndOfTime is after the times of all tuples.
var EndOfTime = time.UnixMilli(math.MaxInt64)

// TimeSink is an optional interface of a BoltSink, for bolts that implement TimeBolt.
type TimeSink interface {
	// EventTime returns the event time of the tuple that the current call is about, in milliseconds since 1970.
	EventTime() int64
	// EmitAt emits a tuple with a time that is anchored to nothing. It is emitted again until it is handled.
	EmitAt(at int64, stream string, values Values)
}

// EventTime returns the time of the tuple that the current call is about: that of its spout's tuple, or the latest if it comes of
// several. Outside of a bolt with the setting ToldTime it is the present.
func (c *Collector) EventTime() time.Time {
	if sink, ok := c.sink.(TimeSink); ok {
		return time.UnixMilli(sink.EventTime())
	}
	return time.Now()
}

// EmitAt emits a tuple on a named stream ("" is the default one) with a time, for what comes of tuples that were acked before. It is
// anchored to nothing; the host keeps it and emits it again until it is handled. It can only be used in a bolt with the setting
// ToldTime.
func (c *Collector) EmitAt(at time.Time, stream string, values ...any) {
	if stream == "" {
		stream = DefaultStream
	}
	sink, ok := c.sink.(TimeSink)
	if !ok {
		panic("gstorm: EmitAt in a bolt without the setting " + ToldTime)
	}
	c.settle()
	sink.EmitAt(at.UnixMilli(), stream, c.keep(values))
}

// errNoTime is the error of ReadTime for a missing value.
var errNoTime = errors.New("it has no value")

// timeLayouts are the forms of a time as a text. The zone is UTC where there is none.
var timeLayouts = []string{time.RFC3339Nano, "2006-01-02T15:04:05.999999999", "2006-01-02T15:04", time.DateOnly, "02/Jan/2006:15:04:05 -0700"}

// ReadTime returns the event time that a value of a tuple stands for, in milliseconds since 1970: a number of seconds,
// milliseconds, microseconds or nanoseconds since then, told apart by their size, a text such as 2026-01-31T12:00:00Z, or the time
// of an access log.
func ReadTime(value any) (int64, error) {
	switch v := value.(type) {
	case nil:
		return 0, errNoTime
	case string:
		return readTimeText(v)
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return sinceEpoch(float64(n), n), nil
		}
		f, err := v.Float64()
		if err != nil {
			return 0, fmt.Errorf("%s is no time", v)
		}
		return sinceEpoch(f, 0), nil
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return 0, fmt.Errorf("%v is no time", v)
		}
		return sinceEpoch(v, int64(v)), nil
	}
	if n, ok := wholeNumber(value); ok {
		return sinceEpoch(float64(n), n), nil
	}
	return 0, fmt.Errorf("a %T is no time", value)
}

// sinceEpoch returns a number as milliseconds. Seconds have up to 11 digits, until the year 5138, and each smaller unit has three
// more.
func sinceEpoch(f float64, whole int64) int64 {
	switch size := math.Abs(f); {
	case size < 1e11:
		return int64(math.Floor(f * 1e3))
	case size < 1e14:
		return int64(math.Floor(f))
	case size < 1e17:
		return whole / 1e3
	}
	return whole / 1e6
}

func readTimeText(text string) (int64, error) {
	trimmed := strings.TrimSpace(text)
	if len(trimmed) > 10 && trimmed[10] == ' ' { // 2026-01-31 12:00:00, as databases write it
		trimmed = trimmed[:10] + "T" + trimmed[11:]
	}
	for _, layout := range timeLayouts {
		if t, err := time.Parse(layout, trimmed); err == nil {
			return t.UnixMilli(), nil
		}
	}
	if n := json.Number(trimmed); trimmed != "" {
		if _, err := n.Float64(); err == nil {
			return ReadTime(n)
		}
	}
	return 0, fmt.Errorf("%q is no time: seconds or milliseconds since 1970, or a text such as 2026-01-31T12:00:00Z", text)
}
