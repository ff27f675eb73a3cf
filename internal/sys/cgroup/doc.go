// Package cgroup reads the limits of this process's control groups, and creates cgroups that limit the memory and CPU of its
// children. It supports versions 1 and 2. On systems without cgroups it finds nothing, and Open returns an error.
//
// All cgroups are created below the one in which gstorm was started:
//
//	gstorm-agent.service/          where gstorm was started; its limits are never changed
//	    gstorm-main/               version 2 only: gstorm's own processes, and children without limits
//	    gstorm-4711-k3x9ab2c-7.1/  a Group: one process of a task, with everything that it starts
//
// In version 2, a cgroup can only pass controllers on to its children if it has no processes itself. So gstorm first moves its own
// processes to gstorm-main. It never moves other processes: a cgroup that has any can't be used.
package cgroup
