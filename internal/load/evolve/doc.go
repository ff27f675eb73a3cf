// Package evolve matches stored state against a new version of its topology. It does no input or output.
//
// Each checkpoint has a description of the topology that wrote it (state.Description): for each component what its state means, and
// where it is in the graph. Values are stored by component id, but ids can be generated, so they only identify a component together
// with its description.
//
//	Inventory  what is stored: the description, and the size of each state
//	Make       pairs the stored components with those of the new version (match.go), and decides about each state (decide.go)
//	Plan       the result for the user, and the conversion of each stored value (convert.go)
//
// Queries of standard SQL are compared by their logical plans (queries.go). Which of them share a view is decided last (shared_views.go).
// State without a description is matched by id.
//
// Agents use the plan to refuse an upgrade. Workers convert values as they load them, and the first checkpoint stores the result, so a version
// that does not start changes nothing. The same holds for the user's migrations, which a worker runs in memory before any task starts.
package evolve
