// Package sinkcore decides what a sink does when its target refuses something. A driver only describes the target, sends rows, and
// classifies errors by their codes:
//
//	a *Refusal           a row is invalid, or the rows are too many; [Isolate] sends halves until each is written or alone
//	gstorm.TupleErrors   the target has refused these rows and written the others
//	any other error      the target is down or needs a person; the host repeats the batch, with backpressure
//
// Sinks that upsert write through [Changes], which keeps these rules:
//
//   - Without a refusal, each change is sent, in order. Triggers and swaps under a unique index need every step.
//   - A change never overtakes a refused change of its row. It is merged with it, and if the target takes the result, both are done. Otherwise
//     the host keeps both as they were. Keeping only the newest would lose the steps of a swap.
//   - A truncate, and a delete or key change that cascades, is a barrier: it affects rows whose keys are unknown. With several tables
//     each key change is one, unless its row may wait for a parent that a new snapshot brings back.
//   - Rows that conflict with other rows are tried again at the end of the batch, alone and together, because a parent may follow its child,
//     and a deferred constraint holds only for a whole source transaction.
//
// The order between batches is the host's part: see package sinkorder. [NewDatabaseSink] adds the transaction and the record of SQL databases.
package sinkcore
