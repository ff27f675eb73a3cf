package base64text

import (
	"unsafe"

	"golang.org/x/sys/cpu"
)

// encodeVectors encodes the beginning of content, and returns how many groups of three bytes that is. text has room for all of it.
func encodeVectors(text, content []byte) (groups int) {
	if len(content) < 18 || !cpu.X86.HasAVX {
		return 0
	}
	groups = len(content) / 3
	encodeAVX(&text[0], &content[0], groups)
	return groups
}

// encodeAVX encodes six or more groups.
//
//go:noescape
func encodeAVX(text, content *byte, groups int)

// decodeVectors decodes all but the last group of a text, or nothing. It returns the number of these groups, and whether they are valid.
// memory has the Room of the text.
func decodeVectors(memory []byte, text string) (groups int, ok bool) {
	if len(text) < 20 || len(memory) < Room(len(text)) || !cpu.X86.HasAVX {
		return 0, true
	}
	groups = len(text)/4 - 1
	return groups, decodeAVX(&memory[0], unsafe.StringData(text), groups)
}

// decodeAVX decodes four or more groups without padding. It overwrites the four bytes behind them.
//
//go:noescape
func decodeAVX(content, text *byte, groups int) (ok bool)
