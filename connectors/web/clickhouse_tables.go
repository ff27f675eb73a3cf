package web

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/connectors/broker"
)

// clickTable is a row of ClickHouse's system.tables.
type clickTable struct {
	Database, Name, UUID, Engine string
	EngineFull                   string   `json:"engine_full"`
	Create                       string   `json:"create_table_query"`
	ViewDatabases                []string `json:"dependencies_database"`
	Views                        []string `json:"dependencies_table"`
	TargetTable                  string   `json:"target_table"` // of a view, in new servers
}

func (t *clickTable) String() string { return quote(t.Database, "`") + "." + quote(t.Name, "`") }

// find returns the first of some tables that exists; nil: none does, or the user may not see it. database is SQL.
func (n *inserter) find(ctx context.Context, database string, names ...string) (*clickTable, error) {
	for _, name := range names {
		// Old servers lack some of the columns.
		row, err := n.askAs(ctx, "SELECT * FROM system.tables WHERE database = "+database+" AND name = "+quote(name, "'"), "JSONEachRow")
		if err != nil {
			return nil, err
		}
		if row == "" {
			continue
		}
		t := &clickTable{}
		if err := json.Unmarshal([]byte(row), t); err != nil {
			return nil, fmt.Errorf("the response is not that of ClickHouse, so check the option url: %w", err)
		}
		return t, nil
	}
	return nil, nil
}

const identifier = "(`(?:[^`\\\\]|\\\\.)*`|\\w+)"

var (
	window     = regexp.MustCompile(windowSetting + ` = (\d+)`)
	viewTarget = regexp.MustCompile(`^CREATE MATERIALIZED VIEW ` + identifier + `\.` + identifier + `(?: UUID '[^']*')? TO ` + identifier + `\.` + identifier)
	escaped    = regexp.MustCompile(`\\(.)`)
)

func unquote(name string) string {
	if strings.HasPrefix(name, "`") {
		return escaped.ReplaceAllString(name[1:len(name)-1], "$1")
	}
	return name
}

// checkRepeats returns an error if a table, or one that materialized views fill from it, would keep a repeated batch twice. path has the views
// that lead to the table.
func (n *inserter) checkRepeats(ctx context.Context, t *clickTable, path []string) error {
	fix, err := n.fixOf(ctx, t, len(path) > 0)
	if err != nil {
		return err
	}
	if fix != "" {
		return repeatError("the table "+t.String(), path, fix)
	}
	for i, name := range t.Views {
		view := t.ViewDatabases[i] + "." + name
		if slices.Contains(path, view) {
			continue
		}
		longer := append(slices.Clip(path), view)
		target, err := n.targetOf(ctx, t.ViewDatabases[i], name)
		if err != nil {
			return err
		}
		if target == nil {
			return repeatError("a table that the user can't see", longer, "grant SHOW TABLES on the view and its target")
		}
		if err := n.checkRepeats(ctx, target, longer); err != nil {
			return err
		}
	}
	return nil
}

func repeatError(table string, path []string, fix string) error {
	if len(path) > 0 {
		table += ", which the materialized view " + path[len(path)-1] + " fills,"
	}
	return broker.Permanent(fmt.Errorf("%s would store a batch twice that is repeated after a failure: %s, or set the option duplicates", table, fix))
}

// targetOf returns the table that a materialized view writes; nil: it was not found.
func (n *inserter) targetOf(ctx context.Context, database, name string) (*clickTable, error) {
	view, err := n.find(ctx, quote(database, "'"), name)
	if view == nil {
		return nil, err
	}
	var target *clickTable
	if to := viewTarget.FindStringSubmatch(view.Create); to != nil {
		target, err = n.find(ctx, quote(unquote(to[3]), "'"), unquote(to[4]))
	} else {
		target, err = n.find(ctx, quote(database, "'"), cmp.Or(view.TargetTable, ".inner_id."+view.UUID), ".inner."+name)
	}
	if target != nil { // other views may select from the view itself
		target.Views = append(target.Views, view.Views...)
		target.ViewDatabases = append(target.ViewDatabases, view.ViewDatabases...)
	}
	return target, err
}

// fixOf returns what would make a table drop a repeated batch; "": it does. ofView says that a view fills it.
func (n *inserter) fixOf(ctx context.Context, t *clickTable, ofView bool) (string, error) {
	switch {
	case strings.HasSuffix(t.Engine, "ReplacingMergeTree"):
		return "", nil
	case !n.settings.Has(tokenSetting):
		return "this server has no " + tokenSetting + ", so use a ReplacingMergeTree", nil
	case ofView && !n.settings.Has(viewsSetting):
		return "this server has no " + viewsSetting + ", so use a ReplacingMergeTree", nil
	case strings.HasPrefix(t.Engine, "Replicated"), strings.HasPrefix(t.Engine, "Shared"):
		return "", nil
	case !strings.HasSuffix(t.Engine, "MergeTree"):
		return "use a MergeTree", nil
	}
	size, err := n.ask(ctx, "SELECT value FROM system.merge_tree_settings WHERE name = '"+windowSetting+"'")
	if own := window.FindStringSubmatch(t.EngineFull); own != nil {
		size = own[1]
	}
	blocks, _ := strconv.Atoi(strings.TrimSpace(size)) // 0 if the server lacks the setting
	if err != nil || blocks > 0 {
		return "", err
	}
	return "run ALTER TABLE " + t.String() + " MODIFY SETTING " + windowSetting + " = 1000", nil
}
