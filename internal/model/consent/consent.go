// Package consent has the reasons for which a rebuild may give another result than a job that had always run. The user accepts each by itself.
package consent

import (
	"fmt"
	"slices"
	"strings"
)

// Reason is a value of the flag --accept.
type Reason string

// The reasons for which a plan is refused.
const (
	Gaps        Reason = "gaps"        // a part of the history is gone
	Totals      Reason = "totals"      // and all-time totals will lack that part
	Corrections Reason = "corrections" // or later changes will not find the rows of that part; or a range lacks a corrected file
	Lookups     Reason = "lookups"     // a table that is looked up has only its current rows
	Clock       Reason = "clock"       // a step goes by the processing time
	Snapshot    Reason = "snapshot"    // a database has its current rows, and not their changes
	Source      Reason = "source"      // a spout reads something else than it did
	Rules       Reason = "rules"       // rows that a former version has computed get the present rules
	Cut         Reason = "cut"         // a sink that is continued can miss or repeat results
	Unwritten   Reason = "unwritten"   // a sink lacks results that it will not get
)

// The choices, without which a plan does what is safe.
const (
	Deletes Reason = "deletes"  // delete rows that an incomplete history could not have given
	OnlyNew Reason = "only-new" // do not fill a new table from the history
)

// All returns the reasons for refusals.
func All() Set {
	return Set{Gaps, Totals, Corrections, Lookups, Clock, Snapshot, Source, Rules, Cut, Unwritten}
}

// Flag returns the flag that accepts the reason.
func (r Reason) Flag() string { return "--accept " + string(r) }

// Set is what a user has accepted.
type Set []Reason

// Parse returns the reasons in some texts, each of which can have several with commas between them.
func Parse(texts []string) (accepted Set, err error) {
	known := append(All(), Deletes, OnlyNew)
	for _, text := range texts {
		for name := range strings.SplitSeq(text, ",") {
			reason := Reason(strings.TrimSpace(name))
			if !known.Has(reason) {
				return nil, fmt.Errorf("--accept %s: expected one of %s", name, strings.ReplaceAll(known.String(), ",", ", "))
			}
			accepted = append(accepted, reason)
		}
	}
	return accepted, nil
}

// Has reports whether a reason is accepted.
func (s Set) Has(r Reason) bool { return slices.Contains(s, r) }

// String returns the value of the flag.
func (s Set) String() string {
	names := make([]string, len(s))
	for i, r := range s {
		names[i] = string(r)
	}
	return strings.Join(names, ",")
}

// Doubt is one case of a reason.
type Doubt struct {
	Reason Reason
	Text   string // for the user
}
