// Package task has what all tasks have in common, whether their component is Go code (package native) or a child process (package
// process): settings, state and timers, the loop of a spout, and what the tasks of a worker share ([Env]).
//
// The states of a task:
//
//	starting ----> running ----> draining ----> stopped
//	   ^  \           |  \          |              ^
//	   |   \          |   `---------|--------------+   aborted, or the topology failed
//	   |    `---------+-------------'                  its process died: its tuples failed, it starts again
//	   `--------------'
package task
