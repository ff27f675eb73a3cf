// Package host runs the tasks of one worker. It starts the child processes, asks spouts for tuples, sends emitted tuples to the
// tasks that the groupings choose, tracks every tuple tree, and ends a run in order. It gets a plan and does not know whether
// `gstorm run` or a cluster made it.
//
// A caller creates a Worker, runs it, and reads its counts:
//
//	w, err := host.New(host.Options{Plan: p, Logger: logger, Launch: launch})
//	if err != nil {
//		return err // the plan does not fit the options
//	}
//	stop := context.AfterFunc(interrupted, func() { w.Drain("interrupted") }) // an orderly end
//	defer stop()
//	err = w.Run(ctx) // until all spouts have finished, or everything is handled after Drain; the end of ctx cuts the run
//	summary := w.Snapshot()
//
// The folders below have the parts that need no worker. Those of a tuple's way are, in its order:
//
//	emit      from a component to the queues of its targets
//	transfer  queues, and links to other workers
//	intake    from a queue to the component, and its answers
//	acker     the ledger of a spout's task
//
// This package has what starts and waits: tasks whose components are child processes (child_*.go, bolt_session.go,
// spout_session.go) or Go code (native_*.go), the loop that both kinds of spouts share (spout.go), and the run as a whole
// (run.go).
//
// Where bolts have state, a tuple has its whole effect or none: a component gets again what it has failed or died with (repeats.go), and
// the host keeps what it remembers (memory.go). With Options.Commits the next run goes on from there (committer.go).
//
// The states of a task (State):
//
//	starting ----> running ----> draining ----> stopped
//	   ^  \           |  \          |              ^
//	   |   \          |   `---------|--------------+   cut, or the topology failed
//	   |    `---------+-------------'                  its process died: its tuples failed, it starts again
//	   `--------------'
//
// Worker.Run owns and waits for one goroutine per task and the clock. A task with a child process owns the goroutines that read
// from it, write to it and watch it. Package child owns the pipes.
package host
