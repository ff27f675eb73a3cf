// Package trial runs topologies and single components with given tuples, and records what they emit. It is for tests in the style
// of Storm's Testing.completeTopology, and for trying out a component. It only makes topologies: the caller runs them in a host.
package trial
