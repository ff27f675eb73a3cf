package capture

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/dbtable"
	"github.com/gstorm/gstorm/internal/model/typed"
)

// A job whose table declares no types was planned with those that the catalog had when the job was loaded. After a conversion, its conditions
// would compare other values in silence, and its types would refuse them. So the spout stops before the first converted row.

// loadAgain says how a job gets the present columns of the catalog.
const loadAgain = "Adapt the job if it relies on that column, and start it again; in a cluster, upgrade it. That start says whether a query needs a rebuild"

// FromCatalogOption returns the spouts' option dbtable.Option.
func FromCatalogOption() catalog.Option {
	return catalog.Option{
		Name: dbtable.Option, Type: catalog.Truth,
		Doc: "the option `types` is [from the database](docs/guides/tables.md#types-from-the-database), so the spout stops if a column gets another one; gstorm sets it",
	}
}

// HasCatalogTypes reports whether the types of a spout with some options were read from the catalog.
func HasCatalogTypes(v catalog.Values) bool { return v.Bool(dbtable.Option) }

// CheckCatalogTypes returns a permanent error if a spout with HasCatalogTypes was planned with another type for a column than its table has now.
func CheckCatalogTypes(v catalog.Values, table string, now dbtable.Table) error {
	planned := typed.InOption(v[gstorm.TypesOption])
	for _, column := range now.Columns {
		was, is := planned[column], now.Types[column]
		if !slices.Contains([]string{"", "ANY", is, now.TypeInFlows(column)}, was) {
			return broker.Permanent(fmt.Errorf("change capture of %s has stopped: the column %s has the type %s now, and the job was loaded when it had %s. %s. "+
				"If a condition of the step changes reads that column, keep the table's writers paused until the table is loaded again: the step takes the column for unchanged meanwhile",
				table, column, is, was, loadAgain))
		}
	}
	return nil
}

// LostColumn returns the permanent error of a spout with HasCatalogTypes whose table no longer has one of its fields.
func LostColumn(table, column string) error {
	return broker.Permanent(fmt.Errorf("change capture of %s has stopped: the column %s was dropped or renamed since the job was loaded. %s. "+
		"If the job does not need that column, leave it out of the option fields; without that option, a table in a flow reads all columns", table, column, loadAgain))
}
