package alerts

import (
	"maps"
	"strings"
	"time"
	"unicode"
)

const (
	// firstClear is the Alert.Clear of a problem that has not just had an alert.
	firstClear = 30 * time.Second
	// againWithin is the time after the end of an alert in which another of its subject has againClear. So a problem that comes and goes is
	// reported twice, and then stays.
	againWithin = 10 * time.Minute
	againClear  = againWithin
	// MostNotices is how many notices a step returns. The next step has the others.
	MostNotices = 200
	// longestText is the length of each text of an alert in characters, because all voters store it.
	longestText = 500
)

// Tracker decides when alerts begin and end. It has only timers: which alerts fire is in the Ledger. So a new Tracker, such as that of a new
// leader, continues without a notice. The zero value is ready.
type Tracker struct {
	found map[Subject]time.Time // since when a problem has been found without a break
	gone  map[Subject]time.Time // since when the problem of an alert has not been found
	ended map[Subject]time.Time // when an alert has ended
}

// Step returns the notices that are due at now. reports are those of all topologies. If a notice does not get into the ledger, the next step
// returns it again.
func (t *Tracker) Step(now time.Time, l *Ledger, reports []Report) (due []Notice) {
	if t.ended == nil {
		t.ended = map[Subject]time.Time{}
	}
	maps.DeleteFunc(t.ended, func(_ Subject, at time.Time) bool { return now.Sub(at) > againWithin })
	found, gone := map[Subject]time.Time{}, map[Subject]time.Time{}
	present, incomplete := map[Subject]bool{}, map[string]bool{}
	for _, r := range reports {
		incomplete[r.Topology] = r.Incomplete
		for _, f := range r.Findings {
			present[f.Subject] = true
			if _, repeated := found[f.Subject]; repeated || f.Weak {
				continue
			}
			found[f.Subject] = since(t.found, f.Subject, now)
			if l.find(f.Subject) < 0 && now.Sub(found[f.Subject]) >= diagnosisOf(f.Diagnosis).Hold {
				due = append(due, Notice{Alert: t.begin(f, now)})
			}
		}
	}
	for _, a := range l.Firing {
		blind, exists := incomplete[a.Topology]
		switch {
		case !exists:
			due = append(due, Notice{Alert: a, Ended: now, Why: "the topology has ended"})
		case !present[a.Subject] && !blind:
			if gone[a.Subject] = since(t.gone, a.Subject, now); now.Sub(gone[a.Subject]) >= a.Clear {
				due, t.ended[a.Subject] = append(due, Notice{Alert: a, Ended: now}), now
			}
		}
	}
	t.found, t.gone = found, gone
	return due[:min(len(due), MostNotices)]
}

func since(times map[Subject]time.Time, s Subject, now time.Time) time.Time {
	if at, known := times[s]; known {
		return at
	}
	return now
}

func (t *Tracker) begin(f Finding, now time.Time) Alert {
	f.Summary, f.Detail, f.Advice = Line(f.Summary), Line(f.Detail), Line(f.Advice)
	a := Alert{Finding: f, Severity: diagnosisOf(f.Diagnosis).Severity, Began: now, Clear: firstClear}
	if _, again := t.ended[f.Subject]; again {
		a.Clear = againClear
	}
	return a
}

// Line returns a user's text as one line of limited length, without characters that control a terminal or the direction of writing.
func Line(text string) string {
	text = strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "\uFFFD"), func(r rune) bool {
		return unicode.IsControl(r) || unicode.IsSpace(r) || unicode.Is(unicode.Bidi_Control, r)
	}), " ")
	if all := []rune(text); len(all) > longestText {
		return string(all[:longestText]) + "…"
	}
	return text
}
