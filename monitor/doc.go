// Package monitor makes documents about topologies: what runs, its counts now and in the past, what is wrong and what to do about
// it, boards and traces. It also restarts tasks one after the other.
//
// Source says what a run or a cluster must offer for that. A Monitor collects the counts of a topology once a second while somebody looks
// at it, no matter how many do, and else less often. It keeps them as a history of 24 hours. In a cluster the leader does this.
//
//	Source --snapshots--> meter, history --record--> documents (overview.go, topology_view.go, component_view.go) --> advice --> findings for alerts (judge.go)
//
// Package ui answers HTTP requests with the documents. This package needs no HTTP.
package monitor
