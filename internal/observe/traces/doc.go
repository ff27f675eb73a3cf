// Package traces assembles traces from the events that workers have recorded for traced trees (stats.TraceEvent). It keeps the
// newest, the slowest and the failed ones in limited memory. The package does not depend on a host, a cluster or a clock.
package traces
