// Package views drops the views that use a column and creates them again, because PostgreSQL does not change the type of such a column.
package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// Error says that a view can't be dropped, or not be created again as it was.
type Error struct {
	View string // with its schema
	Err  error  // the reason, which may be an error of the server
}

// Error names the view and the reason.
func (e *Error) Error() string {
	return fmt.Sprintf("the view %s can't be dropped and created again: %v", e.View, e.Err)
}

// Unwrap returns the reason.
func (e *Error) Unwrap() error { return e.Err }

// Around drops the views and materialized views that depend on a column, calls change, and creates them again. They then read the column
// that has this name. table is a name for SQL. It returns the names of the views.
//
// The caller has begun a transaction of the level READ COMMITTED, and rolls it back after an error. An error of change is returned as it is,
// and one about a view is an *Error.
func Around(ctx context.Context, conn *pgconn.PgConn, table, column string, change func() error) (names []string, err error) {
	s := session{conn}
	all, err := s.find(ctx, table, column)
	if err != nil {
		return nil, err
	}
	number, err := s.texts(ctx, "SELECT coalesce(min(attnum), 0) FROM pg_attribute WHERE attrelid = $1::regclass AND attname = $2", table, column)
	if err != nil {
		return nil, err
	}
	// Outer views come first, which is also the order in which a query takes its locks.
	for _, step := range []func(context.Context, *view) error{s.lock, s.read, s.drop} {
		for _, v := range all {
			if err := step(ctx, v); err != nil {
				return nil, &Error{v.name, err}
			}
		}
	}
	if err := change(); err != nil {
		return nil, err
	}
	for _, v := range slices.Backward(all) {
		if err := s.create(ctx, v); err != nil {
			return nil, &Error{v.name, err}
		}
		names = append(names, v.name)
	}
	return names, s.checkFormer(ctx, table, column, number[0])
}

// checkFormer returns an error if a column has got another name, and a view reads it under that. FROM t AS a (x, y) picks columns by position.
func (s session) checkFormer(ctx context.Context, table, column, number string) error {
	former, err := s.texts(ctx, "SELECT attname FROM pg_attribute WHERE attrelid = $1::regclass AND attname <> $2 AND attnum = $3", table, column, number)
	if len(former) == 0 {
		return err
	}
	stale, err := s.texts(ctx, readersQuery, table, former[0])
	if len(stale) == 0 {
		return err
	}
	return &Error{stale[0], fmt.Errorf("it would keep reading the former values, as the column %s", former[0])}
}

type view struct {
	name, schema, kind string // for SQL

	definition []string // the statements that create it
	grants     []string
}

type session struct{ conn *pgconn.PgConn }

// find returns the views that depend on a column, each before those that it reads.
func (s session) find(ctx context.Context, table, column string) (all []*view, err error) {
	seen := map[string]bool{}
	var visit func(relation, column string) error
	visit = func(relation, column string) error {
		result := s.query(ctx, readersQuery, relation, column)
		for _, row := range result.Rows {
			v := &view{name: string(row[0]), schema: string(row[1]), kind: string(row[2])}
			if seen[v.name] {
				continue
			}
			seen[v.name] = true
			if err := visit(v.name, ""); err != nil {
				return &Error{v.name, err}
			}
			all = append(all, v)
		}
		return result.Err
	}
	err = visit(table, column)
	return all, err
}

// lock runs a statement that changes nothing. LOCK refuses a materialized view, and would lock all tables of another one.
func (s session) lock(ctx context.Context, v *view) error {
	return s.exec(ctx, fmt.Sprintf("ALTER %s %s SET SCHEMA %s", v.kind, v.name, v.schema))
}

func (s session) read(ctx context.Context, v *view) error {
	lost, err := s.texts(ctx, lossesQuery, v.name)
	if err != nil {
		return err
	}
	if len(lost) > 0 {
		return fmt.Errorf("it would lose: %s", strings.Join(lost, ", "))
	}
	if v.definition, err = s.texts(ctx, definitionQuery, v.name, v.kind); err != nil {
		return err
	}
	v.grants, err = s.texts(ctx, grantsQuery, v.name)
	return err
}

// drop fails if something else needs the view, such as a function, a policy or a column of its row type.
func (s session) drop(ctx context.Context, v *view) error {
	return s.exec(ctx, fmt.Sprintf("DROP %s %s RESTRICT", v.kind, v.name))
}

func (s session) create(ctx context.Context, v *view) error {
	if err := s.exec(ctx, v.definition...); err != nil {
		return err
	}
	if has, err := s.hasGrants(ctx, v); has || err != nil {
		return err
	}
	revokes, err := s.texts(ctx, revokesQuery, v.name) // default privileges may have added some
	if err != nil {
		return err
	}
	if err := s.exec(ctx, slices.Concat(revokes, v.grants)...); err != nil {
		return err
	}
	if has, err := s.hasGrants(ctx, v); has || err != nil { // a GRANT without effect is only a warning
		return err
	}
	return errors.New("its privileges can't be granted as they were")
}

func (s session) hasGrants(ctx context.Context, v *view) (bool, error) {
	now, err := s.texts(ctx, grantsQuery, v.name)
	return slices.Equal(slices.Sorted(slices.Values(now)), slices.Sorted(slices.Values(v.grants))), err
}

func (s session) exec(ctx context.Context, statements ...string) error {
	_, err := s.conn.Exec(ctx, strings.Join(statements, "; ")).ReadAll()
	return err
}

func (s session) query(ctx context.Context, sql string, parameters ...string) *pgconn.Result {
	values := make([][]byte, len(parameters))
	for i, p := range parameters {
		values[i] = []byte(p)
	}
	return s.conn.ExecParams(ctx, sql, values, nil, nil, nil).Read()
}

// texts returns the first column of a query.
func (s session) texts(ctx context.Context, sql string, parameters ...string) (texts []string, err error) {
	result := s.query(ctx, sql, parameters...)
	for _, row := range result.Rows {
		texts = append(texts, string(row[0]))
	}
	return texts, result.Err
}
