// Package keeper stores the commits of topologies on the disks of nodes.
//
//	DIR/state/carts-17/    the state of the topology with the id carts-17 (package state/disk)
//
// One of the workers of a topology sends each commit to a node, which writes it to its disk, and meanwhile to that of a second node. Then a
// command of the replicated log decides the commit (fsm.Commit). So a commit that counts is on the disks of the nodes that the command names.
//
// A second node that lacks the commits before gets a whole copy. Until it has that and the commits that came meanwhile, they count on one node.
//
// If the topology has a bucket, a decided commit is neither acknowledged nor read until that has it too (Options.Publish).
//
// The leader moves replicas with Replicate, also when no commits come. The former holders get the commits until the new one has caught up, and
// Clean removes their copies later.
//
// If a node is not sure whether its last commit was decided, because an answer was lost, it tries to have it decided before anybody reads the
// state. That is right whoever has sent the commit: it is complete, and follows the last one that counts, or the command is refused.
package keeper
