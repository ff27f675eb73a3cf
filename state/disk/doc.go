// Package disk stores the state of a topology in a folder.
//
// N.base has all values as of commit N, and N.log a record for each commit behind N. When the log is larger than the base, and has 16
// commits or 256 MB, a new log begins, and the next base is made of these two in the background. So the folder has at most 256 MB more than
// three times the size of the state, and a crash at any moment leaves files that can be read.
//
// For a run that reads its state in place, tables replace the base once the state has 4 MB. M-N.table has the net changes of the commits after M, up
// to N, sorted by key. The logs become a table at 64 MB or more, and when the store is closed. Tables are merged in tiers (compaction.go).
//
// The file "committed" has the number of the last commit, and is synced after the log. An invalid end of a log is a torn write only if it
// comes after that commit; otherwise it is damage. Earlier versions ignore the file, and Open adds it to their directories.
//
// Tables never change, so copies of a directory share them (table_files.go, copy_files.go).
//
// The directory of a savepoint shares these files with that of its topology, and has a file N.end: only the commits up to N count (Link).
//
// Each base and log begins with the line "gstorm-state 1" and a line with the name of the topology. The number is the format: it becomes 2 before
// the file gets a value that needs it (state.Format), and nothing else differs. Tables, and the logs behind them, have format 3. A later format has another number there,
// followed by the version of gstorm that reads it. Then come records: the length of the content (8 bytes, the lowest first), the number
// of the commit (8 bytes), a CRC-32C of both and the content (4 bytes), and the content. A commit is one record. A base has many,
// and ends with an empty one.
//
// The content has changes. Each begins with the length of its key plus one (uvarint); 0 means that component and state follow as
// texts (a length as uvarint, and bytes), and then the length. Behind the key are the length of the value plus one (0: deleted),
// the value as JSON, and the time of writing in ms (varint), as the difference to the change before.
//
// A table has the same first lines, and then an sstable of Pebble (sortkey.go has its keys and values), a record with its Bloom filter, a record with its
// summary as JSON, and the place of that record (8 bytes).
package disk
