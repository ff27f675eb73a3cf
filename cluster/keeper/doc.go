// Package keeper stores the commits of topologies on the disks of nodes.
//
//	DIR/state/carts-17/    the state of the topology with the id carts-17 (package state/disk)
//
// One of the workers of a topology sends each commit to a node, which writes it to its disk, and meanwhile to that of a second node. Then a
// command of the replicated log decides the commit (fsm.Commit). So a commit that counts is on the disks of the nodes that the command names.
//
// A second node that lacks the commits before gets a whole copy, without the tables that it has. Until it has that and the commits that came meanwhile, they count on one node.
//
// If the topology has a bucket, a decided commit is neither acknowledged nor read until that has it too (Options.Publish).
//
// The leader moves replicas with Replicate, also when no commits come. The former holders get the commits until the new one has caught up, and
// Clean removes their copies later.
//
// A replica is verified when it is read or compacted, and by Verify. A damaged one answers as if the node had no state, so readers continue with the
// next node, and the sender of the next commit replaces it by a copy. Damaged tells the leader, which has it replaced if no commits come. Its files
// stay until a copy of the last commit has arrived, two other nodes have that, or the user accepts the loss.
//
// The only worker of a topology reads its state in place if its node has a replica: Snapshot links the files for it. Other workers get a stream.
//
// If a node is not sure whether its last commit was decided, because an answer was lost, it tries to have it decided before anybody reads the
// state. That is right whoever has sent the commit: it is complete, and follows the last one that counts, or the command is refused.
package keeper
