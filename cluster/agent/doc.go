// Package agent is the part of a cluster that runs on one machine. An agent finds the other agents, answers requests, runs the
// workers that the leader assigns to its node, and may be the leader itself.
//
//	people, other agents ──▶ server ──▶ leading.Loop, if this agent leads; otherwise the request is forwarded to the leader
//	                                     │
//	     control.Decide ◀── leader ◀─────┤ questions of workers, reports of agents
//	            │
//	            ▼
//	     consensus.Log: every member applies the same commands
//	            │
//	            ▼
//	node: orders ──▶ bundle, dependencies ──▶ process.Supervisor ──▶ workers
//
// An agent never handles tuples: they go from worker to worker.
//
// This package opens the data directory, assembles the parts and runs them. Each part is a package below internal, with its own state
// and its own HTTP routes. Each imports only parts of the lines above it:
//
//	datadir, web              the ids in the data directory; what routes share
//	member                    identity, gossip, the replicated log, clients for the other agents
//	bundles, vault, tracing   the files of topologies; secrets; traces
//	states, reports           checkpoints and views; the counts of this node's workers, and commands for them
//	node, calls, leading      runs the ordered workers; routes calls of functions; the leader's loop
//	topologies, server        submissions, changes and backups; the HTTP server, which checks and forwards requests
//	page                      the cluster as packages monitor and ui see it
package agent
