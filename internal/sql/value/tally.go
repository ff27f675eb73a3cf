package value

// Tally is a count and perhaps a sum of integers that are changed in place. It is no value, but Append stores it as the row of both
// or of the count alone, and as null if the count is 0.
type Tally struct {
	Count, Sum int64
	Sums       bool
}

// Row returns what a tally is stored as.
func (t *Tally) Row() Row {
	if t.Count == 0 {
		return nil
	} else if t.Sums {
		return Row{t.Count, t.Sum}
	}
	return Row{t.Count}
}

func (t *Tally) append(dst []byte) []byte {
	if t.Count == 0 {
		return Append(dst, nil)
	} else if t.Sums {
		return AppendInteger(AppendInteger(BeginRow(dst, 2), t.Count), t.Sum)
	}
	return AppendInteger(BeginRow(dst, 1), t.Count)
}
