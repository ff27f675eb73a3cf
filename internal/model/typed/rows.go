package typed

import "github.com/gstorm/gstorm/internal/value/packed"

// usualFields is the number of fields up to which a packed row is read without an allocation.
const usualFields = 8

// IsCanonicalRow is IsCanonical for a packed row.
func (c *Converter) IsCanonicalRow(row []byte) bool {
	var memory [usualFields]packed.Field
	fields := packed.Split(memory[:0], row)
	for i := range c.fields {
		f := &c.fields[i]
		if f.at >= len(fields) || !f.isCanonicalField(fields[f.at]) {
			return false
		}
	}
	return true
}

// Rows converts packed rows. It returns them as they are if none changes, and otherwise a copy. It returns false if a value does not fit its
// type or is no packed.Field.Scalar, and with a guard. The caller then has to use Tuple for each row.
func (c *Converter) Rows(rows packed.Rows) (_ packed.Rows, ok bool) {
	if c.guard != nil {
		return rows, false
	}
	var converted packed.Block
	canonical := 0 // the number of rows before the first one that changes
	for rest := rows; rest.More(); {
		row := rest.Next()
		isCanonical := c.IsCanonicalRow(row)
		if converted.Len() == 0 && isCanonical {
			canonical++
			continue
		}
		if converted.Len() == 0 {
			converted = firstRows(rows, canonical)
		}
		if isCanonical {
			converted.AddRow(row)
		} else if !c.addConverted(&converted, row) {
			return rows, false
		}
	}
	if converted.Len() == 0 {
		return rows, true
	}
	return converted.Rows(), true
}

// firstRows returns a block with the first n rows, and with room for the others, which may grow a little.
func firstRows(rows packed.Rows, n int) packed.Block {
	block := packed.NewBlock(len(rows.Bytes) + len(rows.Bytes)/4)
	for range n {
		block.AddRow(rows.Next())
	}
	return block
}

// addConverted adds a converted row to a block, and reports whether it could. Untyped values keep their bytes.
func (c *Converter) addConverted(to *packed.Block, row []byte) bool {
	var memory [usualFields]packed.Field
	fields := packed.Split(memory[:0], row)
	if arity, err := packed.Arity(row); err != nil || arity != len(fields) {
		return false
	}
	for i := range c.fields {
		f := &c.fields[i]
		if f.at >= len(fields) {
			return false
		}
		if f.isCanonicalField(fields[f.at]) {
			continue
		}
		given, isScalar := fields[f.at].Scalar()
		if !isScalar {
			return false
		}
		converted, err := f.convert(given)
		if err == nil {
			fields[f.at], err = packed.FieldOf(converted)
		}
		if err != nil {
			return false
		}
	}
	to.AddFields(fields)
	return true
}

// isCanonicalField is isCanonicalValue for a packed value. Built-in components take an int as they take an int64.
func (f *field) isCanonicalField(v packed.Field) bool {
	if f.time != nil {
		return false
	}
	if text, isString := v.Text(); isString {
		return isCanonicalString(text, &f.to, f.form)
	}
	if text, isNumber := v.Number(); isNumber {
		return isCanonicalNumber(text, &f.to, f.form)
	}
	isInteger := v.IsInt64() || v.IsInt() && f.form.Builtin
	return v.IsNull() || isInteger && isCanonicalValue(int64(0), &f.to, f.form)
}
