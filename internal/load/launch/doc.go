// Package launch makes workers. A Loader loads a topology from its file, or takes one that a program has built, and New makes the
// host.Worker that runs it. `gstorm run`, the workers of a cluster and package local all start here, so that a topology runs in the
// same way everywhere.
package launch
