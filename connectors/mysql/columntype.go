package mysql

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// columnType is the type of a column in one spelling, such as "decimal(9,2) unsigned not null". Offsets store it.
type columnType string

const (
	// dropped is the type of a column that no longer exists. A copy may still have its values.
	dropped columnType = "dropped"

	unsigned = " unsigned"
	notNull  = " not null"
)

var (
	synonyms = map[string]string{
		"integer": "int", "bool": "tinyint", "boolean": "tinyint", "serial": "bigint", "int1": "tinyint", "int2": "smallint", "int3": "mediumint", "int4": "int", "int8": "bigint",
		"numeric": "decimal", "dec": "decimal", "fixed": "decimal", "real": "double", "character": "char", "nchar": "char", "nvarchar": "varchar",
	}
	integerDigits = map[string]int64{"tinyint": 3, "smallint": 5, "mediumint": 8, "int": 10, "bigint": 20}
	sizePrefixes  = map[string]int64{"tiny": 1<<8 - 1, "": 1<<16 - 1, "medium": 1<<24 - 1, "long": 1<<32 - 1}
)

// typeOf returns the type of a column of the catalog.
func (c *column) typeOf() columnType {
	w := wordsOf(c.declared)
	if c.kind == asJSON {
		w = words{"json"}
	}
	if !c.nullable {
		w = append(w, "NOT", "NULL")
	}
	return w.columnType()
}

// columnType reads the definition of a column after its name.
func (w *words) columnType() columnType {
	w.skip("NATIONAL")
	name := strings.ToLower(w.name())
	text := cmp.Or(synonyms[name], name)
	switch {
	case w.skip("VARYING"):
		text = "varchar"
	case name == "longtext" && w.has("CHECK", "(", "json_valid"):
		text = "json"
	}
	if w.has("SET", "binary") || w.has("CHARSET", "binary") {
		text = strings.NewReplacer("char", "binary", "text", "blob").Replace(text)
	}
	w.skip("PRECISION")
	if w.skip("(") {
		text += "(" + strings.Join(w.arguments(), ",") + ")"
	}
	attributes := w.outer()
	if name == "serial" || attributes.has("UNSIGNED") || attributes.has("ZEROFILL") {
		text += unsigned
	}
	if name == "serial" || attributes.has("NOT", "NULL") || attributes.has("PRIMARY") || attributes.has("AUTO_INCREMENT") {
		text += notNull
	}
	return columnType(text)
}

func (w *words) arguments() (all []string) {
	for _, item := range w.list() {
		all = append(all, strings.Join(item, ""))
	}
	return all
}

func (t columnType) required() bool { return strings.HasSuffix(string(t), notNull) }

// capacity says which values a type holds.
type capacity struct {
	family   string // types of one family emit equal values
	size     int64  // characters, bytes, bits, or digits before the point
	scale    int64  // digits after the point
	labels   []string
	unsigned bool
}

func (t columnType) capacity() capacity {
	w := wordsOf(string(t))
	name := w.name()
	var arguments []string
	if w.skip("(") {
		arguments = w.arguments()
	}
	var n [2]int64
	for i := range min(len(arguments), len(n)) {
		n[i], _ = strconv.ParseInt(arguments[i], 10, 64) // 0 for a label
	}
	c := capacity{family: name, unsigned: w.has("unsigned")}
	switch name {
	case "tinyint", "smallint", "mediumint", "int", "bigint":
		c.family, c.size = "integer", integerDigits[name]
	case "decimal":
		c.size, c.scale = cmp.Or(n[0], 10)-n[1], n[1]
	case "datetime", "timestamp", "time":
		c.scale = n[0]
	case "char", "bit":
		c.size = max(n[0], 1)
	case "varchar":
		c.family, c.size = "text", n[0]
	case "varbinary":
		c.family, c.size = "blob", n[0]
	case "tinytext", "text", "mediumtext", "longtext", "tinyblob", "blob", "mediumblob", "longblob":
		split := len(name) - len("text")
		c.family, c.size = name[split:], sizePrefixes[name[:split]]
	case "enum", "set":
		c.labels = arguments
		for _, label := range arguments {
			c.size = max(c.size, int64(len(label)-len("''")))
		}
	case "year":
	default: // such as BINARY, which is padded, and FLOAT, which is rounded
		c.family += strings.Join(arguments, ",")
	}
	return c
}

// keepsValues reports whether a conversion to another type leaves all values equal. In strict mode the server refuses a value that does
// not fit, but it still rounds.
func (t columnType) keepsValues(next columnType, strict bool) bool {
	from, to := t.capacity(), next.capacity()
	switch {
	case !strict && next.required() && !t.required(), to.scale < from.scale:
		return false
	case from.family == "set" && to.family == "set": // the labels give the order of the members
		return slices.Equal(from.labels, slices.DeleteFunc(to.labels, func(label string) bool { return !slices.Contains(from.labels, label) }))
	case from.family == "enum" && to.family == "enum":
		return !slices.ContainsFunc(from.labels, func(label string) bool {
			respelled := slices.ContainsFunc(to.labels, func(other string) bool { return strings.EqualFold(label, other) })
			return !slices.Contains(to.labels, label) && (respelled || !strict)
		})
	case from.family == to.family, from.family == "integer" && to.family == "decimal", to.family == "text" && (from.family == "char" || from.family == "enum"):
		return strict || from.unsigned == to.unsigned && to.size >= from.size || from.unsigned && to.size > from.size
	}
	return false
}
