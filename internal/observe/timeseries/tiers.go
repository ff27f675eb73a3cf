package timeseries

import "time"

// Tier is a resolution in which counts are stored.
type Tier struct {
	Step, Span time.Duration

	name  string
	bytes float64 // estimated size of a value in a record; it is enough even if all values change
}

// Tiers are all resolutions, the finest first.
var Tiers = []Tier{
	{time.Second, 10 * time.Minute, "1s.ring", 2},
	{10 * time.Second, 3 * time.Hour, "10s.ring", 2.5},
	{time.Minute, 24 * time.Hour, "60s.ring", 3},
}

// fullSeries is how many components, streams and edges a topology may have to get the full span of each tier. Topologies with
// more get shorter spans, so that none needs more than about 10 MB.
const fullSeries = 200

// Most returns the number of records for a topology with a number of components, streams and edges.
func (t *Tier) Most(series int) int {
	return int(t.Span/t.Step)*fullSeries/max(series, fullSeries) + 1 // plus one record from before the span
}

// tierBlocks is the number of blocks in a ring. If a record is damaged, at most one block is lost.
const tierBlocks = 16

// head returns the format of a ring for records of a layout.
func (t *Tier) head(l *Layout, meta []byte) head {
	width := l.Width() + len(l.Components)*Gauges
	size := int(float64(t.Most(l.series())*width) * t.bytes)
	return head{Width: width, Block: max(size/tierBlocks, blockHead+2*longest(width)), Blocks: tierBlocks, Meta: meta}
}
