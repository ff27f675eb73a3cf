// Package sql reads queries over the streams of a topology, and makes built-in components of them:
//
//	SELECT user, count(*) AS n FROM logins WHERE ok = false GROUP BY user WINDOW 10m HAVING n > 5 INTO alerts
//
// Parse reads the text. Settle replaces the queries of a topology by the bolts filter, map, window, join and match. The last bolt has the name
// after INTO, the ones before it have names such as alerts.window.
// Their expressions are computed by internal/sql/dialect. docs/reference/sql-dialect.md describes the language.
package sql
