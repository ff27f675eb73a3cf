// Package trace has the parts of tracing that need no worker: Sampler decides which trees are traced, and Recorder keeps their
// events until they are collected. Package internal/observe/traces combines the events of all workers.
package trace
