package schema

import (
	"encoding/json"
	"fmt"
	"math/big"
)

// mostDigits limits the scale and the bytes of a decimal. It is PostgreSQL's limit for the digits after the point.
const mostDigits = 16383

// Decimal returns the number for a decimal as Java writes it: an integer in big-endian two's complement, divided by 10 to the power of scale.
func Decimal(unscaled []byte, scale int64) (json.Number, error) {
	if scale < -mostDigits || scale > mostDigits || len(unscaled) > mostDigits {
		return "", fmt.Errorf("a decimal of %d bytes with the scale %d is too long", len(unscaled), scale)
	}
	n := new(big.Int).SetBytes(unscaled)
	if len(unscaled) > 0 && unscaled[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(unscaled))))
	}
	power := new(big.Int).Exp(big.NewInt(10), big.NewInt(max(scale, -scale)), nil)
	if scale <= 0 {
		return json.Number(n.Mul(n, power).String()), nil
	}
	return json.Number(new(big.Rat).SetFrac(n, power).FloatString(int(scale))), nil
}
