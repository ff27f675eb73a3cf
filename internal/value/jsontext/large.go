package jsontext

// MayHaveLargeNumber reports whether a JSON text has a number with an exponent, or with so many digits that it may be beyond int64.
func MayHaveLargeNumber(text string) bool {
	const safeDigits = 18
	digits, isInString := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			isInString = !isInString
		case c == '\\':
			i++
		case isInString, c == '-' || c == '.':
		case c >= '0' && c <= '9':
			if digits++; digits > safeDigits {
				return true
			}
		case c == 'e' && digits > 0:
			return true
		default:
			digits = 0
		}
	}
	return false
}
