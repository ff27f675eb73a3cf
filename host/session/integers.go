package session

import (
	"encoding/base64"
	"encoding/binary"
	"errors"

	"github.com/gstorm/gstorm/internal/value/packed"
)

// With multilang.FeatureIntegers, a block whose values are all integers of 32 bits may be binary. Python takes longer to parse and to
// format a number than to call a simple function with it.

// integerSize is the number of bytes of such a value.
const integerSize = 4

// AddIntegers appends the arguments of a packed call to values that are empty or Binary. It returns false, and leaves the values invalid,
// unless all arguments are such integers.
func (v *BlockValues) AddIntegers(call []byte) bool {
	var arguments int
	v.Text, arguments = packed.AppendInt32Arguments(v.Text, call)
	v.Binary = true
	return arguments > 0 && v.count(arguments)
}

// beginIntegers decodes the base64 of a binary block of results, and returns the number of its values.
func (r *Results) beginIntegers(text []byte) (values int, err error) {
	r.binary, err = base64.StdEncoding.AppendDecode(r.binary[:0], text)
	if err != nil || len(r.binary)%integerSize != 0 {
		return 0, errors.New(`"block" is neither a list nor base64 of integers`)
	}
	r.integers = r.binary
	return len(r.binary) / integerSize, nil
}

// nextInteger takes the next value of a binary block.
func (r *Results) nextInteger() int64 {
	n := int32(binary.LittleEndian.Uint32(r.integers))
	r.integers = r.integers[integerSize:]
	return int64(n)
}

// shortInteger returns the first element of the rest of a valid JSON array, and its size. That is 0 unless the element is an integer
// of at most eight digits without a sign, as a packed.AnswerViewer takes it.
func shortInteger(elements []byte) (n int64, size int) {
	const mostDigits = 8
	for size, c := range elements[:min(len(elements), mostDigits+1)] {
		switch {
		case c == ',' || c == ']':
			return n, size
		case c < '0' || c > '9':
			return 0, 0
		}
		n = 10*n + int64(c-'0')
	}
	return 0, 0
}
