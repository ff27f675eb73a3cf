// Package redelivery decides what happens to a tuple that has failed: how often it is tried again, after which delay, and when it becomes
// a dead letter.
//
//	policy.go        delays, and the limit of attempts
//	poison.go        tuples that fail while others succeed
//	queue.go         values that wait for their delay
//	messages.go      consecutive failures of a spout's messages, which the spout itself emits again
//	dead_letters.go  storing dead letters; replays.go hands them back to their task
//	edits.go         adapting them to an edited topology
//	stream.go        emitting them for the topology's own bolts
//
// It knows a task by its report.Reporter and by DeadLetterOptions.
package redelivery
