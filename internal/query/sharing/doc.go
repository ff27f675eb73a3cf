// Package sharing computes a view with state once for the queries that read it. It is pure.
//
// A query is always planned with all its views. Sharing then cuts the operators of a view out of that plan, and a bolt NAME.view runs them with
// the columns that any reader needs. The other operators keep their tables, so the state of a reader is that of the whole query, less the
// tables of the view.
//
//	Add     gives a topology the bolts of its views, as they are for empty state
//	Layout  says who reads which view. Stored state has its own, and Wire applies it to a plan
//	Merger  gives a reader a copy of the state of its views, after which it is a whole query again
//
// So edits and rebuilds only need rules for whole queries, and the state of releases is that of a Layout without readers.
package sharing
