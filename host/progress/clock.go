package progress

import "math"

// Report is how far the time of an origin is.
type Report struct {
	Task int
	Low  int64 // see Origin.Low
	Idle bool  // it has emitted nothing for a while, and nothing of it is open
	// Reached is the time of its latest tuple. End: no spout waits for this one, and it waits for none.
	Reached int64
}

// Clock joins the low times of all origins before a bolt.
type Clock struct {
	origins []Report
	places  map[int]int // in origins, by task
	reached int64
	idle    int64 // since when all origins are idle, by the clock; 0: they are not
	from    int64 // reached at that time
}

// NewClock returns the clock of a bolt behind the origins of some tasks. Time does not move before all have reported.
func NewClock(tasks []int) *Clock {
	c := &Clock{reached: math.MinInt64, places: make(map[int]int, len(tasks))}
	for i, task := range tasks {
		c.places[task] = i
		c.origins = append(c.origins, Report{Task: task, Low: math.MinInt64})
	}
	return c
}

// Add adds an origin. Time does not move before it has reported.
func (c *Clock) Add(task int) {
	c.places[task] = len(c.origins)
	c.origins = append(c.origins, Report{Task: task, Low: math.MinInt64})
}

// Set records the newest report of an origin. Others than the clock's are ignored.
func (c *Clock) Set(r Report) {
	if i, known := c.places[r.Task]; known {
		c.origins[i] = r
	}
}

// Resume begins at a time that an earlier run has reached, so that time goes on from there also if nothing comes.
func (c *Clock) Resume(at int64) { c.reached = max(c.reached, at) }

// Reached returns the time that every tuple has that is still to come. Idle origins are not waited for while others have tuples.
// When all are idle, time goes on at the pace of the clock, so that the last windows close. now is the clock's time.
func (c *Clock) Reached(now int64) int64 {
	var low int64
	switch last := c.last(); {
	case last != nil:
		c.idle, low = 0, last.Low
	case c.idle == 0:
		for _, o := range c.origins { // they may have become idle together, while one that was behind held the watermark back
			if o.Low != End {
				c.reached = max(c.reached, o.Low)
			}
		}
		if c.reached != math.MinInt64 { // otherwise nothing has come yet
			c.idle, c.from = now, c.reached
		}
		return c.reached
	default:
		low = c.from + now - c.idle
	}
	c.reached = max(c.reached, low)
	return c.reached
}

// WaitsFor returns the task that time waits for; 0: none, because all are idle.
func (c *Clock) WaitsFor() int {
	if last := c.last(); last != nil {
		return last.Task
	}
	return 0
}

// last returns the origin that is the furthest behind of those that are not idle, or nil. One that has ended only counts when all have,
// because the end of time is final.
func (c *Clock) last() (last *Report) {
	ended := 0
	for i := range c.origins {
		switch o := &c.origins[i]; {
		case o.Low == End:
			ended++
		case !o.Idle && (last == nil || o.Low < last.Low):
			last = o
		}
	}
	if ended > 0 && ended == len(c.origins) {
		return &c.origins[0]
	}
	return last
}
