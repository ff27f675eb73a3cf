//go:build !amd64

package packed

const hasLayouts = false

func packMembers(_, _ []byte, _ []member) (read, written int, ascii bool) { return 0, 0, false }
