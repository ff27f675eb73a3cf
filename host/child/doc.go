// Package child runs components that are processes of their own. It starts a process, sends it the multilang handshake, moves
// bytes in both directions, and reports why the process has ended, for the author of the component.
//
//	host --Write--> stdin          stdout --Recv--> host
//	                  [ the child's process group ]
//	log  <-- stderr, line by line  fd 3 --> Print: what the component itself prints
//
// A Launcher belongs to one worker and starts all of its children. A Process is one process of one task. When it has died, the
// host starts the next one after the wait that Restarts returns. Liveness decides when a silent child counts as hung. Restarts
// and Liveness are pure: they have no clock.
//
// A child with a Preload is forked from a preloader, and has its own pipes and process group like any other.
//
// A child with Resources gets a cgroup of its own, or its memory is watched. The cgroup is removed with the child, by the guard if
// the host is killed.
//
// No process outlives its host. Every child leads a process group, which gets SIGKILL when the child has ended. If the host is
// killed before that, the kernel kills the children (Linux only), and a guard process kills the groups. The guard notices the end
// of the host because their pipe closes. Processes that leave the group, as daemons do, are found by a mark in their environment
// on Linux, unless they have removed it. On other systems they are not found. A Hold limits how long the host may run, for
// example by a worker's lease. The guard enforces it even if the host is stopped.
package child
