package base64text

import "golang.org/x/sys/cpu"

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
