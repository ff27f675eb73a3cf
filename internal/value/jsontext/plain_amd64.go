package jsontext

// plainPrefix is Plain with the instructions of SSE2, which every amd64 has.
//
//go:noescape
func plainPrefix(s string) int
