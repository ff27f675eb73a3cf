// Package autoscale decides how many tasks each component of a topology needs, by DS2 (Kalavri et al., OSDI 2018). It is pure: it has no
// goroutine, clock or I/O.
//
// The rate that is wanted of a spout is the rate at which messages arrive at its source, plus what it takes to catch up on its lag. That
// rate is carried through the graph with the measured number of emits for each tuple. A component's load is its wanted rate times the
// time that a task works on one tuple, without the time in which backpressure blocks it. So the load is a number of fully busy tasks,
// and it is right for all components at once, also for those that a bottleneck starves or blocks. A component gets load / 0.7 tasks.
//
// A caller asks On whether a plan is scaled at all, and passes an Observation to a Scaler at every Interval. It applies the changes of a
// Decision by restarting the topology from a checkpoint, and continues with the same Scaler and the new plan.
package autoscale
