package value

import (
	"math"
	"math/bits"
	"strconv"

	"github.com/cockroachdb/apd/v3"
)

// Sum is Total for those who add in place: most numbers cost no allocation. The zero value is 0, and copies are independent.
type Sum struct {
	recent short
	rest   *Decimal // what recent had no room for; nil: 0
}

// AddInt adds an integer.
func (s *Sum) AddInt(n int64) { s.add(short{n, 0}) }

// AddFloat adds the shortest decimal that stands for a finite float, as JSON spells it.
func (s *Sum) AddFloat(f float64) {
	if n, ok := shortOfFloat(f, s.recent.scale); ok {
		s.add(n)
	} else {
		s.addDecimal(ToDecimal(f))
	}
}

// AddText adds the number in a text, and reports whether there is one.
func (s *Sum) AddText(text string) bool {
	if n, ok := shortOf(text); ok {
		s.add(n)
		return true
	}
	d, _, err := apd.NewFromString(text)
	if err != nil || d.Form != apd.Finite || d.Exponent < -mostPlaces || d.NumDigits()+int64(d.Exponent) > mostPlaces {
		return false
	}
	s.addDecimal(d)
	return true
}

// mostPlaces limits the digits before and after the point of an addend. All floats and their sums have fewer.
const mostPlaces = 400

// Merge adds another sum.
func (s *Sum) Merge(other *Sum) {
	if s.add(other.recent); other.rest != nil {
		s.addDecimal(other.rest)
	}
}

func (s *Sum) add(n short) {
	if a, b, ok := aligned(s.recent, n); ok {
		if sum := a.digits + b.digits; (sum > a.digits) == (b.digits > 0) {
			s.recent = short{sum, a.scale}
			return
		}
	}
	s.addDecimal(s.recent.decimal())
	s.recent = n
}

func (s *Sum) addDecimal(d *Decimal) {
	if s.rest != nil {
		d = computeDecimals('+', s.rest, d)
	}
	s.rest = d
}

// Decimal returns the sum.
func (s *Sum) Decimal() *Decimal {
	if s.rest == nil {
		return s.recent.decimal()
	}
	return computeDecimals('+', s.rest, s.recent.decimal())
}

// short is a decimal whose digits fit an integer.
type short struct {
	digits int64
	scale  int // how many of them follow the point; at most shortDigits
}

const (
	shortDigits = 18
	floatDigits = 1e15 // no two decimals with digits below it are the same float
)

var powers = func() (p [shortDigits + 1]int64) {
	for i := range p {
		p[i] = int64(math.Pow10(i))
	}
	return p
}()

func (n short) decimal() *Decimal {
	d := &apd.Decimal{Negative: n.digits < 0, Exponent: int32(-n.scale)}
	d.Coeff.SetUint64(uint64(max(n.digits, -n.digits)))
	return d
}

// ShortInteger returns the integer in a text if that has only up to 18 digits, and perhaps a minus.
func ShortInteger(text string) (n int64, ok bool) {
	digits := text
	if text != "" && text[0] == '-' {
		digits = text[1:]
	}
	for i := range len(digits) {
		digit := digits[i] - '0'
		if digit > 9 {
			return 0, false
		}
		n = 10*n + int64(digit)
	}
	if len(digits) < len(text) {
		n = -n
	}
	return n, len(digits) > 0 && len(digits) <= shortDigits
}

// shortOf reads digits with perhaps a minus and a point.
func shortOf[T string | []byte](text T) (n short, ok bool) {
	begin, point := 0, -1
	if len(text) > 0 && text[0] == '-' {
		begin = 1
	}
	for i := begin; i < len(text); i++ {
		switch c := text[i]; {
		case c-'0' <= 9 && n.digits < 1e17:
			n.digits = 10*n.digits + int64(c-'0')
		case c == '.' && point < 0 && i > begin:
			point, n.scale = i, len(text)-i-1
		default:
			return n, false
		}
	}
	if begin > 0 {
		n.digits = -n.digits
	}
	return n, len(text) > begin && n.scale <= shortDigits
}

// shortOfFloat returns the shortest decimal that stands for a float. It is fast if that has at most the given scale.
func shortOfFloat(f float64, scale int) (_ short, ok bool) {
	unit := float64(powers[scale])
	if digits := math.RoundToEven(f * unit); math.Abs(digits) < floatDigits && digits/unit == f {
		return short{int64(digits), scale}, true
	}
	var text [32]byte
	return shortOf(strconv.AppendFloat(text[:0], f, 'f', -1, 64))
}

// aligned gives two numbers the same scale, if their digits still fit then.
func aligned(a, b short) (_, _ short, ok bool) {
	switch {
	case a.scale < b.scale:
		a, ok = a.scaled(b.scale)
	case a.scale > b.scale:
		b, ok = b.scaled(a.scale)
	default:
		ok = true
	}
	return a, b, ok
}

func (n short) scaled(scale int) (_ short, ok bool) {
	factor := powers[scale-n.scale]
	high, low := bits.Mul64(uint64(max(n.digits, -n.digits)), uint64(factor))
	return short{n.digits * factor, scale}, high == 0 && low <= math.MaxInt64
}
