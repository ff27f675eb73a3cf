// Package kafka has the built-in spout and bolt that read from and write to Apache Kafka.
//
// A spout's tasks divide the partitions among themselves by their numbers, without Kafka's consumer groups, which would take partitions
// away while tuples of them are under way. What was handled is committed to a group's name all the same, so that a new worker goes on
// there, and Kafka's tools show how far the topology is.
//
// The metadata of each committed offset names the task and the topic's ID. By it a task notices another run with its group, and an offset
// that belongs to an earlier topic of the same name.
package kafka
