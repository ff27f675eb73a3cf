package job

import "github.com/gstorm/gstorm/internal/value/eventtime"

// lookupTables is what the host has said about the tables of a query's lookups.
type lookupTables struct {
	inputs []eventtime.TableInput
	loaded func() bool // nil: they are, or the host does not say
}

func (t *lookupTables) loading() bool { return t.loaded != nil && !t.loaded() }

// AwaitTables implements eventtime.TableBolt.
func (k *keeper) AwaitTables(inputs []eventtime.TableInput, loaded func() bool) {
	k.tables = lookupTables{inputs, loaded}
	k.flow.AwaitTables(k.tables.loading)
}

// Restored implements spill.Restorer.
func (k *keeper) Restored() error {
	k.warnOfArrival()
	k.flow.AwaitTables(k.tables.loading)                                  // the state may have brought another flow
	k.stale = k.restored && k.plan.NeedsTicks() && k.tables.loaded == nil // windows must not close before the rows that wait for tables
	for i, in := range k.tables.inputs {
		if !in.Reloads {
			continue
		}
		if err := k.flow.EmptyTable(i); err != nil {
			return err
		}
	}
	return nil
}
