// Package clock is the clock for leases. It never goes back, nobody can set it, it continues while the machine sleeps, and all
// processes of a machine see the same time. Go's own monotonic clock stops while the machine sleeps. With it, a worker would
// still trust a lease after a sleep although it had expired long ago.
package clock
