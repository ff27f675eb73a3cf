package dbtable

import "strings"

// BareName returns the name of a table without its schema and quotes.
func BareName(name string) string {
	return strings.Trim(name[strings.LastIndexByte(name, '.')+1:], "\"`")
}
