package eventtime

import (
	"testing"
	"time"
)

func TestTheLatestTupleIsTheMainReason(t *testing.T) {
	var earlier []string
	for by := time.Millisecond; by < 5000*time.Hour; by *= 3 {
		reason := "reported: " + CameLate(by) + " after its window had closed"
		for _, other := range earlier {
			if MainReason(other, reason) != reason || MainReason(reason, other) != reason {
				t.Errorf("%q is preferred to %q", other, reason)
			}
		}
		if MainReason("crashed", reason) != "crashed" || MainReason("", reason) != reason {
			t.Errorf("%q does not yield to an earlier cause", reason)
		}
		earlier = append(earlier, reason)
	}
}
