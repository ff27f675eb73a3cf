// Package randomjobs has no code. Its test generates jobs and awkward data, runs each job under random conditions, and compares
// the results with those of a batch model. Another one edits jobs between their runs (edits_test.go). Workers run on a virtual clock and an in-memory network.
//
//	scripts/go test ./internal/testkit/randomjobs -jobs 10000    seeds 1 to 10,000
//	scripts/go test ./internal/testkit/randomjobs -run /^417$    one seed, which a failure names
//
// A new operator is an entry of operators in jobs_test.go, with its meaning in model_test.go.
package randomjobs
