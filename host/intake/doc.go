// Package intake has what happens to a tuple between the queue of a bolt's task and the ledger of its spout. Bolts in child
// processes and bolts in Go use the same code:
//
//   - a Cursor hands over a batch, counts its tuples (Inputs) and traces them;
//   - InFlight has the tuples that the component has not answered yet, and says which of them time out;
//   - Answers acks, fails and gives up tuples, and counts that.
//
// It starts no goroutine. Code that has to run for every ack belongs in Answers.
package intake
