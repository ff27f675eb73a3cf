//go:build !amd64

package jsontext

func plainPrefix(s string) int { return plainWords(s) }
