// Package control makes the leader's decisions. From the replicated state, and from what the leader knows about nodes and workers
// at the moment, it derives the commands that bring the cluster closer to the wanted state. It is pure. The leader calls it
// whenever something has changed, and at regular intervals. So a decision that was lost, or whose leader was replaced, is made
// again.
//
// The life of a topology:
//
//	submitted ──▶ placed ──▶ placed elsewhere (a node was lost or drains, a rebalance) ──▶ ...
//	                 │
//	                 ├──▶ changes its shape, or moves with checkpoints: drained ──▶ placed again
//	                 └──▶ killed: drained ──▶ workers removed ──▶ no worker can be running any more ──▶ removed
//
// A worker starts only when it has a lease (package lease). So a placement may name the node of a task at once: the task starts
// there when it can't be running elsewhere any more.
package control
