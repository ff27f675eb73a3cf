// Package reaper lets gstorm run as the first process of a container. The kernel makes process 1 the parent of orphans, which
// stay as zombies until process 1 waits for them. But if gstorm waited for any child, it would take the exit codes of its own
// children away from the code that started them. So process 1 only starts gstorm again as a child, and waits.
package reaper
