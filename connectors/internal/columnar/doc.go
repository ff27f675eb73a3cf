// Package columnar reads and writes Parquet for the connectors of files and of S3. parquet-go has the file format: pages, encodings and
// compression. This package converts between its columns and the values of tuples, which have no Go types to reflect on.
//
// A [Reader] gives the rows of a file. A [Table] collects tuples by partition, and [Table.Commit] writes them to a [Store] exactly once.
package columnar
