// Package base64text writes bytes as JSON strings in base64, as encoding/json does, but with vector instructions where the CPU has them.
package base64text

import (
	"slices"

	"github.com/segmentio/asm/base64"
)

// Len returns the length of the string for so many bytes, with its quotes.
func Len(bytes int) int { return (bytes+2)/3*4 + len(`""`) }

// Append appends the string of some bytes, with its quotes.
func Append(dst, content []byte) []byte {
	from, to := len(dst), len(dst)+Len(len(content))
	dst = slices.Grow(dst, to-from)[:to]
	base64.StdEncoding.Encode(dst[from+1:to-1], content)
	dst[from], dst[to-1] = '"', '"'
	return dst
}
