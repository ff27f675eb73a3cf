// Package events stores and finds events of a cluster: changes by users, and decisions of the cluster itself. It is pure.
//
// Events are part of the replicated state (package cluster/fsm), so they survive the loss of an agent. Most of them are made from
// the commands of the log when these are applied. Their time is when the leader appended the command.
//
// Events that change nothing else in the state, such as a new leader or the restart of a worker, are written to the log together
// with a command that all versions know (cluster/fsm.Entry). They have no command of their own, because older agents exit when
// they find a command that they do not know, and a cluster could not go back to an older version after its first event.
//
// Only the newest events are kept, because the state must stay small. Changes by users are stored separately from decisions, so
// that a worker that dies every second does not displace the event that says who has killed a topology. A decision that is
// repeated within ten minutes replaces the earlier event, and its Count increases. The log file of the leader has all events.
package events
