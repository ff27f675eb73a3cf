//go:build !amd64

package base64text

func encodeVectors(_, _ []byte) (groups int) { return 0 }
