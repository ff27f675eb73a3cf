// Package deadletters stores dead letters: tuples of spouts that have failed gstorm.retry.max times in a row, or that have failed
// after their spout had ended, so that nobody would emit them again. A List is a file that several processes use at the same time
// (the workers of a node, its agent, the command line). Each locks it for a short time. Letters are on the disk when Put returns,
// and stay until they are dropped. In a run with checkpoints they are state, which a [Journal] has, and the list has copies.
//
// The file has one record per line, after its checksum (CRC-32C, 8 hexadecimal digits). Records are letters and changes of
// letters. Lines are only appended. When most of the file is about removed letters, it is replaced by a new one. Invalid lines,
// such as one that was incomplete when a machine went down, are skipped and counted: a letter may have been lost with each.
package deadletters
