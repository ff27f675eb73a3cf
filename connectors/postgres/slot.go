package postgres

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/postgres/internal/policies"
	"github.com/gstorm/gstorm/connectors/postgres/internal/slots"
	"github.com/gstorm/gstorm/internal/model/sibling"
)

// newReader returns what the spout's siblings know of it. It follows Seek.
func (c *changes) newReader(task *gstorm.TaskContext) *slots.Reader {
	group := c.values.Text("group")
	r := &slots.Reader{Name: c.ownSlotName(task), HasGroup: group != "", Tables: c.values.Texts("tables"), Stored: c.evidence}
	if strings.HasPrefix(group, task.Topology+"-") {
		r.FormerName = slotName("gstorm_" + group)
	}
	if group == "" && c.known { // package evolve gives it no offset of another job, except one that was reset
		r.JobPrefix = jobPrefix(task)
	}
	return r
}

// jobPrefix begins the names of the slots of a job's spouts that have no option group.
func jobPrefix(task *gstorm.TaskContext) string { return slotName("gstorm_" + task.Topology + "_") }

// ownSlotName returns the name of the slot that the spout has if it shares none.
func (c *changes) ownSlotName(task *gstorm.TaskContext) string {
	return slotName(cmp.Or(c.values.Text("group"), "gstorm_"+task.Topology+"_"+task.Component))
}

// slotName returns a valid name of a replication slot, which also is that of its publication.
func slotName(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, strings.ToLower(name))
}

// JoinSiblings tells the other spouts of the database about this one; see sibling.Spout.
func (c *changes) JoinSiblings(g *sibling.Group, task *gstorm.TaskContext) {
	c.siblings = g
	c.reader.Store(c.newReader(task))
	g.Join(task.Component, c.reader.Load())
}

// assignSlot finds the spout's slot at its first connection.
func (c *changes) assignSlot(ctx context.Context) (err error) {
	if c.share != nil {
		return nil
	}
	c.reader.CompareAndSwap(nil, c.newReader(c.task))
	all := []*slots.Reader{c.reader.Load()}
	if c.siblings != nil {
		if all, err = sibling.Members[*slots.Reader](ctx, c.siblings); err != nil {
			return err
		}
	}
	url := c.values.Text("url")
	share, err := c.reader.Load().Assign(ctx, c.db, all, func(ctx context.Context) (*pgconn.PgConn, error) {
		return connect(ctx, url, append([]string{"replication", "database"}, formats...)...)
	})
	if err != nil {
		return explain(err)
	}
	c.share, c.slot = share, share.Name
	c.assigned.Store(share)
	return nil
}

// The marks in the comment of a publication that the spout has created, and the SQL for that of the row p of pg_publication.
const (
	slotMade        = slots.Made
	publicationMade = slots.Intended
	publicationMark = slots.MarkOfPublication
)

// claimAndResume is resume, if the slot and the publication are the spout's to use. Its siblings do not read meanwhile.
func (c *changes) claimAndResume(ctx context.Context) error {
	release, err := c.share.Cursor.Suspend(ctx)
	if err != nil {
		return err
	}
	defer release()
	c.share.Claiming.Lock()
	defer c.share.Claiming.Unlock()
	lacksOffset := c.snapshots() && !c.known // without checkpoints, the table gstorm_positions would have it
	if err := c.share.Claim.Check(ctx, c.db, c.task, c.slot, lacksOffset); err != nil {
		return explain(err)
	}
	if !c.values.Has("group") {
		if err := c.share.Claim.CheckJob(ctx, c.db, c.task, jobPrefix(c.task)); err != nil {
			return explain(err)
		}
	}
	return c.resume(ctx)
}

// confirmClaim tells the server when a checkpoint has the claim. It has its own connection, because Receive may use the others.
func (c *changes) confirmClaim(ctx context.Context) error {
	if !c.share.Claiming.TryLock() { // a sibling is connecting
		return nil
	}
	defer c.share.Claiming.Unlock()
	if !c.share.Claim.NeedsConfirmation() {
		return nil
	}
	conn, err := connect(ctx, c.values.Text("url"))
	if err != nil {
		return err
	}
	defer disconnect(conn)
	return explain(c.share.Claim.Confirm(ctx, conn))
}

// allActions is the number of operations that a publication can have.
const allActions = 4

// prepare makes the publication of the tables, and the replication slot, in which the server keeps the position. It returns the OID of the
// publication, and updates h for a new slot.
func (c *changes) prepare(ctx context.Context, h *history) (publication uint32, err error) {
	if err := c.checkPolicies(ctx); err != nil {
		return 0, err
	}
	marked, err := c.publish(ctx, c.task)
	if err != nil {
		return 0, err
	}
	// The server completes a slot even if this run ends meanwhile, so the owner comes first. In a new publication it can't, because it
	// comes with the mark slotMade.
	ownerFirst := marked || c.foreign
	if ownerFirst {
		if err := c.share.Claim.Record(ctx, c.db); err != nil {
			return 0, explain(err)
		}
	}
	if hasSiblingRenewed := h.newPublication != 0 && h.newPublication == c.share.MadeFor; hasSiblingRenewed {
		h.unusable = false
	}
	isNew := h.unusable || h.confirmed == 0
	if isNew && h.broken != "" {
		c.share.Cursor.FailOthers(fmt.Errorf("replication slot %s is made again", c.slot))
	}
	if err := c.prepareSlot(ctx, h); err != nil {
		return 0, err
	}
	c.known = true
	if !ownerFirst {
		if err := c.share.Claim.Record(ctx, c.db); err != nil {
			return 0, explain(err)
		}
	}
	row, err := one(ctx, c.db, "SELECT oid FROM pg_publication WHERE pubname = $1", c.slot)
	if row == nil {
		return 0, err
	}
	if isNew {
		c.share.MadeFor = number(row[0])
	}
	return number(row[0]), nil
}

// checkPolicies returns an error if row-level security or a missing privilege would fail a snapshot. It precedes the slot, which nobody would drop, and the truncates.
func (c *changes) checkPolicies(ctx context.Context) error {
	requested := capture.Requested(c.task, c.values.Texts("tables"), c.source.Requests).Tables
	for _, table := range c.tables {
		needsSnapshot := c.snapshots() && c.isUnread(table) || slices.Contains(requested, table.listed)
		if !needsSnapshot && !c.policy().Automatic {
			continue
		}
		if err := cmp.Or(policies.CheckLock(ctx, c.db, table.name), policies.Check(ctx, c.db, table.name)); broker.IsPermanent(err) && !needsSnapshot {
			c.task.Logger.Warn("the next migration that loads the table again will stop the spout", slog.Any("error", err))
		} else if err != nil {
			return explain(err)
		}
	}
	return nil
}

// prepareSlot makes the slot and updates h, unless there is a usable one.
func (c *changes) prepareSlot(ctx context.Context, h *history) (err error) {
	if h.unusable {
		if _, err := one(ctx, c.db, "SELECT pg_drop_replication_slot($1)", c.slot); err != nil {
			return err
		}
	} else if h.confirmed != 0 {
		return c.enableFailover(ctx)
	}
	defer c.warnOfWait("the creation of the replication slot").Stop()
	h.confirmed, err = slots.Create(ctx, c.db, c.slot)
	return explain(err)
}

// enableFailover lets standbys synchronize a slot that an earlier version of gstorm or PostgreSQL has made. Capture works without that,
// so a failure is only logged.
func (c *changes) enableFailover(ctx context.Context) error {
	lacks, err := slots.LacksFailover(ctx, c.db, c.slot)
	if !lacks {
		return explain(err)
	}
	conn, err := connect(ctx, c.values.Text("url"), "replication", "database")
	if err != nil {
		return err
	}
	defer disconnect(conn)
	if err := slots.EnableFailover(ctx, c.db, conn, c.slot); err != nil && ctx.Err() == nil {
		c.task.Logger.Warn("the replication slot would not outlast a failover, and the next start tries again to enable that", slog.String("slot", c.slot), slog.Any("error", explain(err)))
	}
	return nil
}

// longWait is the time after which a wait for other transactions is logged.
const longWait = 10 * time.Second

// warnOfWait logs that something waits for the server's open transactions, unless the caller stops the timer in time.
func (c *changes) warnOfWait(what string) *time.Timer {
	log := c.task.Logger
	return time.AfterFunc(longWait, func() {
		log.Warn(what + " waits for open transactions of the server: find them with SELECT pid, xact_start FROM pg_stat_activity WHERE backend_xid IS NOT NULL")
	})
}

// publishedAll reports whether the publication had all four operations at the offset. Its owner may have left some out from the start.
func (c *changes) publishedAll() bool {
	return slices.ContainsFunc(c.source.Tables, func(s shape) bool { return len(s.Actions) == allActions })
}

// Parts of queries; see package slots.
const (
	withChildren  = slots.WithChildren
	lacksIdentity = slots.LacksIdentity
)

// publish makes the publication of the tables, unless it is the user's. Others may read that one, so it only gains tables. marked reports whether it has the comment slotMade.
func (c *changes) publish(ctx context.Context, task *gstorm.TaskContext) (marked bool, err error) {
	known, err := one(ctx, c.db, `SELECT `+publicationMark+`, puballtables OR NOT pg_has_role(pubowner, 'USAGE'), pubupdate,
		(SELECT count(*) FROM pg_publication_rel WHERE prpubid = p.oid), pubinsert AND pubupdate AND pubdelete AND pubtruncate, pubupdate OR pubdelete
		FROM pg_publication p WHERE pubname = $1`, c.slot)
	if err != nil {
		return false, err
	}
	var names, keyless, missing []string
	unidentified := "" // of the first table in keyless, with the fix
	inherited := false // the publication may lack a new child
	for _, table := range c.tables {
		found, err := one(ctx, c.db, withChildren+`SELECT
				min(format('%s.%I', c.relnamespace::regnamespace, c.relname)) FILTER (WHERE `+lacksIdentity+`),
				bool_or(EXISTS (SELECT FROM pg_publication_tables WHERE pubname = $2 AND tablename = c.relname AND schemaname = (SELECT nspname FROM pg_namespace WHERE oid = c.relnamespace))),
				bool_or(c.oid <> $1::regclass AND NOT c.relispartition)
			FROM tree JOIN pg_class c USING (oid)`, table.name, c.slot)
		if err != nil {
			return false, err
		}
		if names = append(names, table.name); found[0] != nil {
			keyless = append(keyless, table.name)
			unidentified = cmp.Or(unidentified, fmt.Sprintf("table %s has no primary key, or one that is deferrable or not its replica identity: add one, or %s",
				found[0], table.adviseFull(string(found[0]))))
		}
		if !isTrue(found[1]) {
			missing = append(missing, table.name)
		}
		inherited = inherited || isTrue(found[2])
	}
	name, list := quote(c.slot), strings.Join(names, ", ")
	marked = known != nil && string(known[0]) == slotMade
	c.foreign = known != nil && (isTrue(known[1]) || !marked && string(known[0]) != publicationMade)
	if c.foreign {
		return marked, c.addTables(ctx, missing, unidentified, !isTrue(known[1]), isTrue(known[5]))
	}
	if c.share.IsShared() {
		if names, err = c.withSiblingsTables(ctx, names, unidentified, known == nil || isTrue(known[2])); err != nil {
			return false, err
		}
		list = strings.Join(names, ", ")
	}
	lacksStored, err := c.lacksStored(ctx)
	if err != nil {
		return false, err
	}
	if lacksStored && known != nil {
		if err := exec(ctx, c.db, "ALTER PUBLICATION "+name+" SET ("+publishStored+")"); err != nil {
			return false, err
		}
	}
	isNewSibling := c.share.IsShared() && !c.known
	if lacksShapes := len(c.source.Tables) == 0; marked && len(missing) > 0 && lacksShapes && !isNewSibling {
		task.Logger.Warn("the publication lacked tables, because they are new or were replaced: their changes until now are not emitted", slog.String("tables", strings.Join(missing, ", ")))
	}
	// The server refuses the application's updates and deletes of a table without a replica identity while they are published.
	publish := "publish = 'insert, update, delete, truncate'"
	if len(keyless) > 0 {
		if !slices.Equal(keyless, names) {
			return false, broker.Permanent(fmt.Errorf("%s, or read its inserts by a spout of its own", unidentified))
		}
		task.Logger.Warn("updates and deletes are not read, because " + unidentified)
		publish = "publish = 'insert, truncate'"
	}
	if lacksStored {
		publish += ", " + publishStored
	}
	sql := fmt.Sprintf("CREATE PUBLICATION %s FOR TABLE %s WITH (%s)", name, list, publish)
	if known != nil {
		sql = fmt.Sprintf("ALTER PUBLICATION %s SET TABLE %s", name, list)
		hasUpdates, hasAll := isTrue(known[2]), isTrue(known[4])
		if len(keyless) > 0 && hasUpdates || len(keyless) == 0 && marked && (!hasUpdates || !hasAll && c.publishedAll()) {
			sql = fmt.Sprintf("ALTER PUBLICATION %s SET (%s); %s", name, publish, sql)
		} else if len(missing) == 0 && !inherited && int(number(known[3])) == len(names) {
			return marked, nil
		}
	}
	comment := ""
	if known == nil {
		comment = "; COMMENT ON PUBLICATION " + name + " IS '" + publicationMade + "'"
	}
	if err := exec(ctx, c.db, sql+comment); err != nil {
		return false, fmt.Errorf("the tables can't be published. Their owner can, with %s%s: %w", sql, c.adviseGroup(), err)
	}
	return marked, nil
}

// adviseGroup returns how the spout and its siblings keep one slot with a publication of the user's; "": it has no siblings.
func (c *changes) adviseGroup() string {
	if !c.share.IsShared() {
		return ""
	}
	return fmt.Sprintf(". For one slot in all, have that publish %s, and give each spout of this database the option group: %s", strings.Join(c.share.AllTables(), ", "), c.slot)
}

// withSiblingsTables returns the tables of a shared publication, given the spout's own. unidentified is as for addTables, and hasUpdates says
// that the publication has or will have all operations.
func (c *changes) withSiblingsTables(ctx context.Context, own []string, unidentified string, hasUpdates bool) ([]string, error) {
	if unidentified != "" {
		return nil, broker.Permanent(fmt.Errorf("%s, or read its inserts by a spout with its own option group", unidentified))
	}
	if !hasUpdates {
		return nil, broker.Permanent(fmt.Errorf("the publication %s has only inserts, so spouts can't share it: give them different values of the option group", c.slot))
	}
	others, err := c.share.PublishedForOthers(ctx, c.db)
	for _, name := range others {
		if !slices.Contains(own, name) {
			own = append(own, "ONLY "+name) // a new child is for its own spout to notice
		}
	}
	return own, explain(err)
}

// addTables adds the missing tables to the user's publication, unless that would block their updates or deletes. needsIdentity says that
// the publication has one of these operations. unidentified describes a table without a replica identity; "": there is none.
func (c *changes) addTables(ctx context.Context, missing []string, unidentified string, mayAlter, needsIdentity bool) error {
	if len(missing) == 0 {
		return nil
	}
	for _, table := range c.tables {
		if !needsIdentity || !slices.Contains(missing, table.name) {
			continue
		}
		if err := c.refuseStored(ctx, table); err != nil {
			return err
		}
	}
	add := fmt.Sprintf("ALTER PUBLICATION %s ADD TABLE %s", quote(c.slot), strings.Join(missing, ", "))
	if needsIdentity && unidentified != "" {
		return broker.Permanent(fmt.Errorf("the publication lacks tables, and adding them would block updates and deletes, because %s", unidentified))
	}
	if !mayAlter {
		return broker.Permanent(fmt.Errorf("the publication lacks tables, and the user may not change it: have its owner run %s", add))
	}
	return exec(ctx, c.db, add)
}
