package syntax

import "github.com/gstorm/gstorm/internal/sql/value"

// Name is an identifier with its offset.
type Name struct {
	Text string
	At   int
}

// ExprKind is the kind of an Expr.
type ExprKind int

// The kinds of expressions.
const (
	Literal  ExprKind = iota // Value
	Path                     // Names: a column with its table before it and its members after it
	Star                     // * after Names
	Call                     // Op with Args. Operators are calls, too, and so are CASE, CAST, IN and EXISTS
	Subquery                 // Query
)

// Expr is an expression.
type Expr struct {
	Kind  ExprKind
	At    int
	Value any
	Names []Name
	Op    string // in upper case
	Args  []*Expr
	Type  *value.Type // of a cast
	// TypeName is the first word of that type in upper case, which tells JSON from ANY, and TIMESTAMPTZ from TIMESTAMP.
	TypeName string
	Query    *Query

	// Of aggregates.
	Distinct bool
	Filter   *Expr
	Order    []Order
	Over     *Window
	Nulls    string // IGNORE or RESPECT; "": neither is written
	// WithinGroup is set if Order is written as WITHIN GROUP.
	WithinGroup bool
}

// Order is an item of ORDER BY. Nulls come last unless NullsFirst is set.
type Order struct {
	Expr                   *Expr
	Descending, NullsFirst bool
}

// Query is a SELECT, VALUES or set operation, with the clauses that apply to its result. One of Select, Values and Union is set.
type Query struct {
	At     int
	With   []*View
	Select *Select
	Values [][]*Expr
	Union  []*Query
	Op     string // of Union with two queries: UNION, EXCEPT or INTERSECT
	All    bool   // of Op
	Order  []Order
	Limit  *Expr // NoLimit if there is only an Offset
	Offset *Expr
	Ties   bool // WITH TIES
}

// Select is a SELECT without ORDER BY and LIMIT.
type Select struct {
	Distinct   bool
	DistinctOn []*Expr
	Items      []Item
	From       *From // nil: one row without columns
	Where      *Expr
	Group      []*Expr
	Sets       [][]*Expr // the grouping sets, each of which adds to Group; nil: there is no ROLLUP, CUBE or GROUPING SETS
	Having     *Expr
	Windows    map[string]*Window // by their names in lower case
	Qualify    *Expr
}

// Item is an expression with its name.
type Item struct {
	Expr *Expr
	Name string // "": it was given none
}

// From is a table in a FROM clause. One of Table, File, Query, Function, Unnest, Join and Match is set.
type From struct {
	At       int
	Table    []Name // a table, or a component and its stream
	File     string
	Query    *Query
	Function *TableFunction
	Unnest   *Expr
	Join     *Join
	Match    *Match

	AsOf       *Expr // FOR SYSTEM_TIME AS OF
	Ordinality bool  // of Unnest
	Lateral    bool  // Query can name the columns of the tables before it
	Alias      string
	Columns    []Name
}

// Series is the function whose call is From.Unnest if it stands for a table.
const Series = "GENERATE_SERIES"

// TableFunction is TUMBLE, HOP, CUMULATE or SESSION.
type TableFunction struct {
	Name      string // in upper case
	Table     *From
	Partition []*Expr
	Time      *Expr
	Args      []*Expr
}

// Join is a join of two tables.
type Join struct {
	Kind        string // INNER, LEFT, RIGHT or FULL
	Left, Right *From
	On          *Expr // nil: all pairs, or Using
	Using       []Name
	Natural     bool // Using is all columns that both sides have
	AsOf        bool // ASOF JOIN
}

// Statement is one statement of a script. One of its pointers is set.
type Statement struct {
	At, End int
	Explain bool
	// Analyze is set for a query after EXPLAIN ANALYZE. At is then that of the query, and Explain is not set.
	Analyze  bool
	Table    *Table
	View     *View
	Function *Function
	Insert   *Insert
	Query    *Query
	Set      *Option
	// Describe is the query whose columns DESCRIBE lists.
	Describe *Query
	// Ignored has the lengths and precisions in casts that have no effect, each with what to write instead. Released scripts rely on that.
	Ignored []Name
}

// Table is CREATE TABLE.
type Table struct {
	Name        Name
	Columns     []Column
	Watermark   *Watermark
	Key         []Name
	Partitioned []Name
	Options     []Option
	OptionsAt   int // where the statement has ended without them
	Like        *Like
}

// Like is the clause LIKE, by which a table gets the parts of an earlier one that it does not declare itself.
type Like struct {
	Table Name
	At    int
	// Without has the parts that are left out, of LikeParts.
	Without map[string]bool
}

// LikeParts are the words for the optional parts of a table.
var LikeParts = []string{"CONSTRAINTS", "GENERATED", "METADATA", "OPTIONS", "PARTITIONS", "WATERMARKS"}

// Column is a column of a Table.
type Column struct {
	Name     Name
	Type     value.Type
	NotNull  bool
	Computed *Expr
	Metadata string // the name of what the connector knows about a row; "": it is a field
}

// Watermark is WATERMARK FOR Column AS Expr.
type Watermark struct {
	Column Name
	Expr   *Expr
}

// Option is an item of WITH, or a SET. Its value is a string, bool, number or list of these.
type Option struct {
	Name  Name
	Value any
}

// View is CREATE VIEW, or an item of WITH.
type View struct {
	Name         Name
	Columns      []Name
	Query        *Query
	Materialized bool
}

// Function is CREATE FUNCTION.
type Function struct {
	Name    Name
	Returns value.Type
	Source  Name // what follows AS
	Options []Option
	IfNew   bool // IF NOT EXISTS
}

// Insert is INSERT INTO.
type Insert struct {
	Table   Name
	Columns []Name
	Query   *Query
}

// Walk calls visit with e and, while it returns true, with the expressions in it. It does not enter subqueries.
func (e *Expr) Walk(visit func(*Expr) bool) {
	if e == nil || !visit(e) {
		return
	}
	for _, arg := range e.Args {
		arg.Walk(visit)
	}
	if e.Over != nil {
		for _, part := range e.Over.Partition {
			part.Walk(visit)
		}
		for _, order := range e.Over.Order {
			order.Expr.Walk(visit)
		}
	}
}
