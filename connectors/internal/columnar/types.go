package columnar

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// anyType is the type of a column whose values have no common one in SQL, or have parts.
const anyType = "ANY"

// Types returns the type of each column that the file stores, in SQL's spelling. Groups and maps are ANY.
func (r *Reader) Types() map[string]string {
	types := map[string]string{}
	for _, c := range r.file.Root().Columns() {
		types[c.Name()] = typeOf(c)
	}
	return types
}

func typeOf(c *parquet.Column) string {
	var annotation format.LogicalTypeValue
	if logical := c.Type().LogicalType(); logical != nil {
		annotation = logical.Value
	}
	_, isList := annotation.(*format.ListType)
	switch inner := c.Columns(); {
	case c.Repeated():
	case c.Leaf():
		return scalarType(c.Type().Kind(), annotation)
	case isList && len(inner) == 1 && inner[0].Repeated() && inner[0].Name() == "list" && len(inner[0].Columns()) == 1:
		return "ARRAY<" + typeOf(inner[0].Columns()[0]) + ">"
	}
	return anyType
}

var (
	integerTypes  = map[int]string{8: "TINYINT", 16: "SMALLINT", 32: "INT", 64: "BIGINT", 128: "DECIMAL(20, 0)"}
	physicalTypes = map[parquet.Kind]string{
		parquet.Boolean: "BOOLEAN", parquet.Int32: "INT", parquet.Int64: "BIGINT", parquet.Int96: "TIMESTAMP", parquet.Float: "DOUBLE", parquet.Double: "DOUBLE",
		parquet.ByteArray: "BYTES", parquet.FixedLenByteArray: "BYTES",
	}
)

// scalarType returns the type of the values that converter makes.
func scalarType(kind parquet.Kind, annotation format.LogicalTypeValue) string {
	switch a := annotation.(type) {
	case *format.StringType, *format.EnumType, *format.UUIDType:
		return "STRING"
	case *format.JsonType:
		return "JSON"
	case *format.DecimalType:
		if a.Scale < 0 || a.Scale > a.Precision || a.Precision == 0 || a.Precision > longDecimal {
			return "DECIMAL"
		}
		return fmt.Sprintf("DECIMAL(%d, %d)", a.Precision, a.Scale)
	case *format.DateType:
		return "DATE"
	case *format.TimeType:
		return "TIME"
	case *format.TimestampType:
		return "TIMESTAMP"
	case *format.Float16Type:
		return "DOUBLE"
	case *format.NullType:
		return anyType
	case *format.IntType:
		if a.IsSigned {
			return cmp.Or(integerTypes[int(a.BitWidth)], anyType)
		}
		return cmp.Or(integerTypes[2*int(a.BitWidth)], anyType)
	}
	return physicalTypes[kind]
}

// Numbers in the names of directories. Months and hours may begin with a zero; longer ones that do are codes.
var (
	wholePartition   = regexp.MustCompile(`^(\d\d?|-?[1-9]\d{0,17})$`)
	decimalPartition = regexp.MustCompile(`^-?(0|[1-9]\d{0,17})\.\d{1,18}$`)
)

// PartitionTypes returns the types of the columns that the directories of some paths with slashes name: BIGINT, DECIMAL or DATE if all values are
// such, and otherwise STRING. A column that is always null has none.
func PartitionTypes(paths []string) map[string]string {
	types, decimals := map[string]string{}, map[string]int{}
	for _, path := range paths {
		names, values := partitionsOf(path)
		for i, name := range names {
			text, is := values[i].(string)
			if !is {
				continue
			}
			own := partitionType(text)
			_, fraction, _ := strings.Cut(text, ".")
			// A DECIMAL column has one scale. Versions such as 1.1 and 1.10 do not.
			if before, seen := types[name]; seen && (before != own || decimals[name] != len(fraction)) {
				own = "STRING"
			}
			types[name], decimals[name] = own, len(fraction)
		}
	}
	return types
}

func partitionType(text string) string {
	_, noDate := time.Parse(time.DateOnly, text)
	switch {
	case wholePartition.MatchString(text):
		return "BIGINT"
	case decimalPartition.MatchString(text):
		return "DECIMAL"
	case noDate == nil:
		return "DATE"
	}
	return "STRING"
}
