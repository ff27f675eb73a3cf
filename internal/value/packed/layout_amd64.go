package packed

const hasLayouts = true

// packMembers validates the members at the start of a text, and packs the wanted values into dst. It returns where the last value ends, which is
// before the end of the text, and how much it has written. read is 0 if the text differs, or if a member is within overread of its end. Unless ascii
// is true, the caller checks that the text is UTF-8. There must be a member, and dst must be longer than the text by overread. It uses SSE2.
//
//go:noescape
func packMembers(dst, text []byte, members []member) (read, written int, ascii bool)
