package eventtime

import "time"

// ISO reads the most usual spelling several times faster than package time: 2026-01-31T12:00:00, with a T or a space, up to nine decimals, and Z
// or an offset such as +01:00. The result is in UTC. If the text has no zone, zoned is false, and the clocks of UTC show it. ok is false for all else.
func ISO(text string) (t time.Time, zoned, ok bool) {
	const seconds = len(time.DateTime)
	if len(text) < seconds || text[4] != '-' || text[7] != '-' || text[10] != 'T' && text[10] != ' ' || text[13] != ':' || text[16] != ':' {
		return t, false, false
	}
	year, month, day := 100*twoDigits(text, 0)+twoDigits(text, 2), twoDigits(text, 5), twoDigits(text, 8)
	hour, minute, second := twoDigits(text, 11), twoDigits(text, 14), twoDigits(text, 17)
	if year > 9999 || month < 1 || month > 12 || day < 1 || day > 31 || hour > 23 || minute > 59 || second > 59 {
		return t, false, false
	}
	nanos, rest := fraction(text[seconds:])
	if t = time.Unix(int64(daysOf(year, month, day))*86400+int64(3600*hour+60*minute+second), int64(nanos)).UTC(); day > 28 && t.Day() != day {
		return t, false, false
	}
	if rest == "" || rest == "Z" {
		return t, rest != "", true
	}
	if len(rest) != len("+01:00") || rest[0] != '+' && rest[0] != '-' || rest[3] != ':' || twoDigits(rest, 1) > 23 || twoDigits(rest, 4) > 59 {
		return t, false, false
	}
	offset := time.Duration(60*twoDigits(rest, 1)+twoDigits(rest, 4)) * time.Minute
	if rest[0] == '+' {
		offset = -offset
	}
	return t.Add(offset), true, true
}

// Recent is ISO for times that are mostly in the same minute as the one before. The zero value is ready. One goroutine at a time uses it.
type Recent struct {
	minute [len("2026-01-31T12:00")]byte
	begin  int64 // of that minute, in microseconds since 1970
	known  bool
}

// Micros returns what ISO does, in microseconds since 1970.
func (r *Recent) Micros(text string) (micros int64, zoned, ok bool) {
	const seconds = len(time.DateTime)
	if len(text) >= seconds && text[:len(r.minute)] == string(r.minute[:]) && text[16] == ':' && r.known {
		second := twoDigits(text, 17)
		if nanos, rest := fraction(text[seconds:]); second <= 59 && (rest == "" || rest == "Z") {
			return r.begin + int64(second*1e6+nanos/1e3), rest != "", true
		}
	}
	t, zoned, ok := ISO(text)
	if ok && (!zoned || text[len(text)-1] == 'Z') {
		r.begin, r.known = (t.Unix()-int64(twoDigits(text, 17)))*1e6, true
		copy(r.minute[:], text)
	}
	return t.UnixMicro(), zoned, ok
}

// daysOf returns the number of days from 1970 to a date of the years 0 to 9999. It counts years from March, so that leap days come last, and from
// the year -400, so that no number is negative.
func daysOf(year, month, day int) int {
	const before1970 = 719_468 + 146_097
	y, m := uint(year+400), uint(month-3)
	if month < 3 {
		y, m = y-1, m+12
	}
	return int(365*y+y/4-y/100+y/400+(153*m+2)/5) + day - 1 - before1970
}

// twoDigits returns the number at a position, or one that is too large for any part of a time.
func twoDigits(text string, at int) int {
	tens, ones := text[at]-'0', text[at+1]-'0'
	if tens > 9 || ones > 9 {
		return 10_000
	}
	return int(10*tens + ones)
}

// fraction reads a point with up to nine decimals, if the text begins with these.
func fraction(text string) (nanos int, rest string) {
	if len(text) < 2 || text[0] != '.' || text[1]-'0' > 9 {
		return 0, text
	}
	end := 1
	for ; end < min(len(text), len(nanosOf)) && text[end]-'0' <= 9; end++ {
		nanos += nanosOf[end] * int(text[end]-'0')
	}
	return nanos, text[end:]
}

// nanosOf has the worth of a digit by its place behind the point.
var nanosOf = [...]int{0, 1e8, 1e7, 1e6, 1e5, 1e4, 1e3, 100, 10, 1}
