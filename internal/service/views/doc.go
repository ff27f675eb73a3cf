// Package views answers questions about what the components of a topology remember, as of the last commit.
//
// A Table has the state of one component in memory, in the order of the keys, and follows the commits. It is made of what is stored, beside the
// topology, so that reading costs the stream nothing. A Shape says how that state reads: as objects with the fields that the component emits. Handler
// answers requests, in a cluster and in `gstorm run`.
package views
