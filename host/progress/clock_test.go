package progress

import "testing"

// A lookup file ends while the stream beside it is only quiet.
func TestTimeEndsOnlyWhenAllOriginsHave(t *testing.T) {
	c := NewClock([]int{1, 2})
	c.Set(Report{Task: 1, Low: 1000, Idle: true})
	c.Set(Report{Task: 2, Low: End})
	if first, later := c.Reached(50_000), c.Reached(50_007); first != 1000 || later != 1007 {
		t.Errorf("beside an idle origin, time is at %d and then at %d", first, later)
	}
	c.Set(Report{Task: 1, Low: End, Idle: true})
	if got := c.Reached(50_010); got != End {
		t.Errorf("time is at %d after all have ended", got)
	}
}
