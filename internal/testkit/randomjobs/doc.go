// Package randomjobs has no code. Its test generates jobs and awkward data, runs each job under random conditions, and compares
// the results with those of a batch model. Another one edits jobs between their runs (edits_test.go), and a third one puts
// state behind components with the habits of Storm's (storm_test.go). Others cut the input into several runs (runs_test.go), and compare
// tables with DuckDB's answer however the input arrives (tables_test.go). Workers run on a virtual clock and an in-memory network.
//
//	scripts/go test ./internal/testkit/randomjobs -jobs 10000    10,000 jobs
//	scripts/go test ./internal/testkit/randomjobs -run /^417$    one job, which a failure names; with the GSTORM_SEED of that run
//
// A new operator is an entry of operators in jobs_test.go, with its meaning in model_test.go.
package randomjobs
