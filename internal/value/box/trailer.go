package box

import "unsafe"

// WithTrailer returns a zero T and size bytes. Up to ShortRow bytes follow the T in one allocation, so the garbage collector marks one
// object instead of two, and reading both is one cache miss. Either then keeps the other alive.
func WithTrailer[T any](size int) (*T, []byte) {
	switch {
	case size <= 16:
		return withTrailer[T, [16]byte](size)
	case size <= 32:
		return withTrailer[T, [32]byte](size)
	case size <= 48:
		return withTrailer[T, [48]byte](size)
	case size <= 64:
		return withTrailer[T, [64]byte](size)
	case size <= 96:
		return withTrailer[T, [96]byte](size)
	case size <= 128:
		return withTrailer[T, [128]byte](size)
	case size <= 160:
		return withTrailer[T, [160]byte](size)
	case size <= 192:
		return withTrailer[T, [192]byte](size)
	case size <= 224:
		return withTrailer[T, [224]byte](size)
	case size <= 256:
		return withTrailer[T, [256]byte](size)
	case size <= ShortRow:
		return withTrailer[T, [ShortRow]byte](size)
	}
	return new(T), Room(size)[:size]
}

// withTrailer takes an array of at least size bytes as Trailer.
func withTrailer[T, Trailer any](size int) (*T, []byte) {
	both := new(struct {
		head    T
		trailer Trailer
	})
	return &both.head, unsafe.Slice((*byte)(unsafe.Pointer(&both.trailer)), size)
}
