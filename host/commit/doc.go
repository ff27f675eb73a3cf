// Package commit decides how the workers of a topology make commits together. It is pure: it gets what has happened, and returns messages
// and what the worker has to do.
//
// The processes that run a topology together are a group. The worker with the lowest number leads it. It orders one step after the other,
// each when all members have done the one before:
//
//	join   a member says with which commit it has begun, which must be the same for all
//	settle it stops those of its tasks that are slow to stop
//	pause  it holds back watermarks, and says which ones its bolts have got
//	rest   it gives its bolts the latest of these, stops all tasks, and waits until what it has sent has arrived
//	seal   it notes what has changed since the last commit, and which tuples are not answered
//	go     its tasks continue
//	gather it encodes these tuples, and sends all changes to the leading worker
//	write  the leading worker stores all changes, which decides the commit
//	tell   spouts get the acks, and sinks the tuples, that have waited for the commit
//
// When all members have rested, every tuple is in some member: so the commit carries it. No member continues before all have sealed,
// because its tuples could then reach one that has not, and count in this commit and again after a restart. A member with a tuple that
// can't be carried answers Busy. All continue then, and the commit is attempted again; after a few attempts with spouts paused.
//
// If the commit of a stop carries tuples, nothing that follows it counts. Some bolts have results in memory until they close. So one more commit
// follows for each stage of such bolts, which close in its settle.
//
// Commits at the end of a topology, and those of a group with a member of an earlier version, carry nothing. In them, settle waits for the
// sinks, pause stops the spouts, rest waits until no tuple is in flight, and seal sends the changes.
//
// A group lasts as long as all its processes. If one ends, what the others know is ahead of the last commit, so all begin again with that
// (ErrAnew). A commit that a group has not finished then is either stored as a whole, or not at all.
package commit
