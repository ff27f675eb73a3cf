package postgres

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"time"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/internal/model/dbtable"
)

const (
	// watchEvery is the shortest interval between two comparisons of all tables with the catalog.
	watchEvery = time.Second
	// watchShare lengthens that interval for large catalogs, to so many times the duration of a comparison.
	watchShare = 100
	// watchAtLeastEvery is the longest interval.
	watchAtLeastEvery = 10 * time.Second
)

// watchAtTimes compares all tables with the catalog, if that is due. DDL sends nothing, and neither does a table that is not published.
func (c *changes) watchAtTimes(ctx context.Context) error {
	begin := time.Now()
	if c.snapshot != nil || begin.Before(c.nextWatch) {
		return nil
	}
	err := c.watch(ctx, c.tables...)
	c.nextWatch = time.Now().Add(min(max(watchEvery, watchShare*time.Since(begin)), watchAtLeastEvery))
	return err
}

// watch compares tables with the catalog. It stops the spout, or adopts their new shapes.
func (c *changes) watch(ctx context.Context, tables ...*relation) error {
	for _, table := range tables {
		was := c.source.shape(table)
		now, err := c.readShape(ctx, table)
		if err != nil {
			return err
		}
		if now.HasVirtualIdentity {
			if err := c.refuseVirtual(ctx); err != nil {
				return err
			}
		}
		verdict, err := c.judge(ctx, table, was, &now)
		if err != nil {
			return err
		}
		if cause := identityDrift(was, &now); cause != "" { // Connect publishes it again
			return fmt.Errorf("table %s: %s", table.listed, cause)
		}
		if err := c.checkFields(ctx, table, was, &now); err != nil {
			return err
		}
		if err := c.adopt(ctx, was, &now, verdict.remedy); err != nil {
			return err
		}
		if !reflect.DeepEqual(was.Columns, now.Columns) || !slices.Equal(was.Key, now.Key) || !slices.Equal(was.Identity, now.Identity) {
			if err := table.refresh(ctx, c.db); err != nil {
				return err
			}
			c.noteUnannounced(table)
		}
		now.at = was.at
		if !reflect.DeepEqual(was, &now) {
			c.source = c.source.with(now)
		}
		if verdict.reloads() {
			c.reloadNow(table, verdict)
		}
	}
	return nil
}

// remedy is how a spout continues after a table has drifted.
type remedy int

const (
	noRemedy remedy = iota // none is needed, or none is possible
	accept                 // the user accepts the loss, or Connect follows
	refresh
	sweep
)

// verdict is the result of judge.
type verdict struct {
	remedy      remedy
	cause       string
	isOfColumns bool // the table has the same rows, and a migration has changed their values
}

func (v verdict) reloads() bool { return v.remedy >= refresh }

// judge decides how the spout continues if a table has drifted. The error stops it.
func (c *changes) judge(ctx context.Context, table *relation, was, now *shape) (v verdict, err error) {
	if now.OID == 0 { // Connect decides: the name may be that of a new table, which the query's snapshot lacks
		return v, fmt.Errorf("table %s was dropped, renamed or replaced", table.listed)
	}
	if c.followsSwap(table, was, now) {
		return verdict{remedy: accept}, nil
	}
	onlyAddsOrChanges := false
	if v.cause = identityDrift(was, now); v.cause == "" {
		v.cause, onlyAddsOrChanges, err = c.partDrift(ctx, was, now)
	}
	if (v.cause == "" || onlyAddsOrChanges) && err == nil {
		var ofColumns string
		ofColumns, err = c.columnDrift(ctx, was, now)
		ofKey, isOfParts := c.keyDrift(was, now), v.cause != ""
		v.cause, onlyAddsOrChanges = cmp.Or(ofKey, v.cause, ofColumns), ofKey == ""
		v.isOfColumns = !isOfParts
		if isOnlyNoted := v.cause != "" && !isOfParts && !c.snapshots(); isOnlyNoted && err == nil {
			c.task.Logger.Warn("the table has changed, and no changes are emitted for that", slog.String("table", table.listed), slog.String("cause", v.cause))
			return verdict{}, nil
		}
	}
	if v.cause == "" || err != nil {
		return verdict{}, err
	}
	if v.remedy = c.reloadFor(table, was, now); onlyAddsOrChanges && v.reloads() {
		return v, nil
	}
	if _, err := c.readShapeAgain(ctx, table, now); err != nil { // the cause may only be a sign of a swap
		return v, err
	}
	stop := capture.Stop(c.task, v.cause, table.listed)
	if stop != nil && table.blocked != "" {
		stop = c.withdraw(ctx, table, stop)
	}
	return verdict{remedy: accept, cause: v.cause}, stop
}

// checkFields returns an error if the option fields names a column that would always be null, or no longer has its type from the catalog.
// was is nil on connecting.
func (c *changes) checkFields(ctx context.Context, table *relation, was, now *shape) error {
	fields := c.values.Texts("fields")
	for _, a := range now.Columns {
		switch {
		case !a.Generated:
		case slices.Contains(fields, a.Name):
			return broker.Permanent(fmt.Errorf("option fields: the column %s of table %s is generated, and such columns are not captured: remove it, and compute it in the topology or the copy", a.Name, table.listed))
		case len(fields) == 0 && (was == nil || was.column(a.Name) == nil || !was.column(a.Name).Generated):
			c.task.Logger.Warn("a generated column is not emitted: compute it in the topology or the copy", slog.String("table", table.listed), slog.String("column", a.Name))
		}
	}
	for _, name := range fields {
		// With several tables, fields can have the columns of all.
		elsewhere := slices.ContainsFunc(c.tables, func(other *relation) bool { return other != table && slices.Contains(namesOf(other.columns), name) })
		if now.column(name) == nil && capture.HasCatalogTypes(c.values) {
			return capture.LostColumn(table.listed, name)
		}
		if now.column(name) == nil && !elsewhere {
			return broker.Permanent(fmt.Errorf("option fields: table %s has no column %q: remove it, or use its new name", table.listed, name))
		}
	}
	return c.checkCatalogTypes(ctx, table, was, now)
}

// checkCatalogTypes is capture.CheckCatalogTypes for the columns whose types have changed between two shapes. was may be nil.
func (c *changes) checkCatalogTypes(ctx context.Context, table *relation, was, now *shape) error {
	if !capture.HasCatalogTypes(c.values) {
		return nil
	}
	var changed dbtable.Table
	types := dataTypes{}
	for _, a := range now.Columns {
		if was != nil && was.column(a.Name) != nil && was.column(a.Name).Type == a.Type {
			continue
		}
		t, err := types.of(ctx, c.db, a.Type)
		if err != nil {
			return err
		}
		changed.Add(a.Name, t.sqlType())
	}
	return capture.CheckCatalogTypes(c.values, table.listed, changed)
}

// adopt completes a shape from the catalog with what only the spout knows. With a remedy, the table's rows do not follow from was and the log.
func (c *changes) adopt(ctx context.Context, was, now *shape, r remedy) (err error) {
	afresh := r != noRemedy
	now.Resnapshot = was.Resnapshot
	for i := range now.Columns {
		a := &now.Columns[i]
		if a.Since = now.at; was.OID == now.OID {
			a.Former = was.formerNames(a.Number, a.Name)
		}
		if old := was.column(a.Name); old != nil && old.Number == a.Number && !old.Generated && !afresh {
			a.Since = old.Since
		}
	}
	for _, old := range was.Columns {
		if afresh {
			old.Number = 0 // the number may be another column's
		}
		staysInCopy := !afresh || c.policy().Refreshes
		if staysInCopy && !slices.ContainsFunc(now.Columns, func(a attribute) bool { return a.Name == old.Name || a.Number == old.Number && old.Number != 0 }) {
			old.Dropped = true
			now.Columns = append(now.Columns, old)
		}
	}
	for i := range now.Parts {
		p := &now.Parts[i]
		old := was.part(p.OID)
		p.Filled = p.continues(old) && old.Filled
		if p.OID != now.OID && (afresh || p.Filled && c.shrunk[p.OID]) {
			if p.Filled, err = now.isFilled(ctx, c.db, *p); err != nil {
				return err
			}
			delete(c.shrunk, p.OID)
		}
	}
	for _, old := range was.Parts {
		if old.Gone == 0 {
			old.Gone = now.at
		}
		if now.part(old.OID) == nil && old.Gone >= c.progress.done() {
			old.Accepted = old.Accepted || r == accept || r == sweep // a refresh would keep the rows of its unread changes
			now.Parts = append(now.Parts, old)
		}
	}
	return nil
}

// track notes which partitions have rows, because a dropped one can't be asked. copied is true if the snapshot has the change.
func (c *changes) track(p *published, operation string, copied bool) error {
	if operation == broker.Delete {
		c.shrunk[p.oid] = true
	}
	fills := operation == broker.Insert || operation == broker.Update // an update can be the first change of a row that was attached
	if fills && p.tracked == c.source || !fills && (operation != broker.Truncate || copied) {
		return nil
	}
	table, changed := *c.source.shape(p.root), false
	table.Parts = slices.Clone(table.Parts)
	viaRoot := p.oid == table.OID && table.part(p.oid) == nil // publish_via_partition_root hides the partition
	for i := range table.Parts {
		switch part := &table.Parts[i]; {
		case part.OID == table.OID, part.OID != p.oid && !viaRoot, part.Accepted:
		case part.Gone != 0 && fills && c.begun.FinalLSN < part.Gone:
			if err := capture.Stop(c.task, lostPartition(part.Name), p.root.listed); err != nil {
				return err
			}
			part.Accepted, changed = true, true
		case part.Filled != fills:
			part.Filled, changed = fills, true
		}
	}
	if changed {
		c.source = c.source.with(table)
	}
	if fills {
		p.tracked = c.source
	}
	return nil
}
