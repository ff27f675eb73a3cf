package eventtime

import (
	"fmt"
	"strings"
	"time"
)

// LateTuple begins the errors about late tuples.
const LateTuple = "a tuple came up to "

// latenesses are the steps to which CameLate rounds, below whole days.
var latenesses = []struct {
	most time.Duration
	text string
}{{time.Second, "a second"}, {10 * time.Second, "10 seconds"}, {time.Minute, "a minute"}, {10 * time.Minute, "10 minutes"}, {time.Hour, "an hour"}, {24 * time.Hour, "a day"}}

// CameLate returns the beginning of an error about a tuple that is so late, rounded up to one of a few steps. So errors about tuples that are
// about as late have the same text, and are counted as one error.
func CameLate(by time.Duration) string {
	for _, step := range latenesses {
		if by <= step.most {
			return LateTuple + step.text
		}
	}
	return fmt.Sprintf("%s%d days", LateTuple, (by-1)/(24*time.Hour)+1)
}

// MainReason returns the first of two reasons for losses that is not "". Of two about late tuples it returns the one with the later tuple,
// because only its advice saves all of them.
func MainReason(first, second string) string {
	if first == "" || latenessRank(first) > 0 && latenessRank(second) > latenessRank(first) {
		return second
	}
	return first
}

// latenessRank orders the texts that contain a result of CameLate. It is 0 for others.
func latenessRank(text string) int {
	_, rest, _ := strings.Cut(text, LateTuple)
	for i, step := range latenesses {
		if strings.HasPrefix(rest, step.text) {
			return i + 1
		}
	}
	var days int
	if _, err := fmt.Sscanf(rest, "%d days", &days); err != nil {
		return 0
	}
	return len(latenesses) + days
}
