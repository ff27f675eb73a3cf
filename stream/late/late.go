// Package late handles tuples that come to an operator after their time.
//
// Deprecated: only gstorm's own operators need it. Subscribe to the stream "late" by its name.
package late

import (
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/late"
)

// Stream is the stream of late tuples.
const Stream = late.Stream

// Tuples handles the late tuples of a task.
type Tuples = late.Tuples

// Error says that a late tuple was lost.
type Error = late.Error

// Watermark returns the watermark of the current tuple in milliseconds since 1970, or math.MinInt64 if it has none.
func Watermark(out *gstorm.Collector) int64 { return late.Watermark(out) }

// By returns how late the current tuple is. reached is the watermark of the bolt.
func By(out *gstorm.Collector, reached time.Time) time.Duration { return late.By(out, reached) }
