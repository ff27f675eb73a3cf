//go:build !amd64

package base64text

func encodeVectors(_, _ []byte) (groups int) { return 0 }

func decodeVectors(_ []byte, _ string) (groups int, ok bool) { return 0, true }
