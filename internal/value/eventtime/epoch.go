package eventtime

import (
	"math/big"
	"time"
)

// FromEpoch returns a number since 1970 as a timestamp in UTC. Its size tells seconds to nanoseconds apart, as for event time. Other
// texts stay as they are, and so does a date such as 20260302.
func FromEpoch(text string) string {
	n, isNumber := new(big.Rat).SetString(text)
	if _, err := time.Parse("20060102", text); !isNumber || err == nil {
		return text
	}
	size, _ := n.Float64()
	unit := UnitOf(size)
	micros, fits := new(big.Int).SetString(n.Mul(n, big.NewRat(int64(unit), 1000)).FloatString(0), 10)
	if !fits || !micros.IsInt64() {
		return text
	}
	return time.UnixMicro(micros.Int64()).UTC().Format(time.RFC3339Nano)
}
