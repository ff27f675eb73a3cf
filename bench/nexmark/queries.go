package main

import (
	"fmt"
	"strings"
)

// table is an input. Its event time is ts.
type table struct{ name, columns string }

var tables = []table{
	{"person", "id BIGINT, name STRING, email STRING, card STRING, city STRING, state STRING, ts TIMESTAMP(3), extra STRING"},
	{"auction", "id BIGINT, item STRING, description STRING, opening BIGINT, reserve BIGINT, ts TIMESTAMP(3), expires TIMESTAMP(3), seller BIGINT, category BIGINT, extra STRING"},
	{"bid", bidColumns},
}

const bidColumns = "auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, url STRING, ts TIMESTAMP(3), extra STRING"

// query is one of Nexmark's questions, under its usual number.
type query struct {
	name, about string
	columns     string // of the result
	key         string // the columns by which the result updates; "": its rows are final
	sql         string // for gstorm and Flink
	duckdb      string // if sql has a window, which DuckDB lacks
}

// script returns the statements of a query. options returns the connector options of an input, or of the table "answer".
func (q *query) script(options func(table string) string) []string {
	var statements []string
	for _, t := range tables {
		statements = append(statements, fmt.Sprintf("CREATE TABLE %s (\n  %s,\n  WATERMARK FOR ts AS ts - INTERVAL '4' SECOND\n) WITH (%s)", t.name, t.columns, options(t.name)))
	}
	columns := q.columns
	if q.key != "" {
		columns += ",\n  PRIMARY KEY (" + q.key + ") NOT ENFORCED"
	}
	return append(statements, fmt.Sprintf("CREATE TABLE answer (\n  %s\n) WITH (%s)", columns, options("answer")),
		"INSERT INTO answer"+strings.ReplaceAll(q.sql, "\n\t\t\t", "\n"))
}

// jsonFiles returns the options of a table of JSON lines.
func jsonFiles(path, format string) string {
	return fmt.Sprintf("'connector' = 'filesystem', 'path' = '%s', 'format' = '%s'", strings.ReplaceAll(path, "'", "''"), format)
}

// byPrice returns a count of all bids, and of those in each of three ranges of prices.
func byPrice(count string) string {
	return fmt.Sprintf(`%[1]s, %[1]s FILTER (WHERE price < 10000),
			  %[1]s FILTER (WHERE price >= 10000 AND price < 1000000), %[1]s FILTER (WHERE price >= 1000000)`, count)
}

// byPriceColumns returns the columns for byPrice.
func byPriceColumns(name string) string {
	return fmt.Sprintf("%[1]s BIGINT, low_%[1]s BIGINT, middle_%[1]s BIGINT, high_%[1]s BIGINT", name)
}

var (
	statistics       = byPrice("count(*)") + ",\n  " + byPrice("count(DISTINCT bidder)") + ",\n  " + byPrice("count(DISTINCT auction)")
	statisticColumns = byPriceColumns("bids") + ", " + byPriceColumns("bidders") + ", " + byPriceColumns("auctions")
)

// queries lacks four: Flink can't run q6, q10 writes partitions, which gstorm can't, the result of q12 depends on the clock, and
// q13 looks rows up in a file, which Flink's connector can't. Averages are sum / count, because engines differ in the type of avg.
var queries = []query{
	{name: "q0", about: "copy",
		columns: "auction BIGINT, bidder BIGINT, price BIGINT, ts TIMESTAMP(3), extra STRING",
		sql: `
			SELECT b.auction, b.bidder, b.price, b.ts, b.extra FROM bid b`},
	{name: "q1", about: "convert a currency",
		columns: "auction BIGINT, bidder BIGINT, euros DECIMAL(23, 3), ts TIMESTAMP(3), extra STRING",
		sql: `
			SELECT b.auction, b.bidder, b.price * 0.908, b.ts, b.extra FROM bid b`},
	{name: "q2", about: "filter",
		columns: "auction BIGINT, price BIGINT",
		sql: `
			SELECT b.auction, b.price FROM bid b WHERE b.auction % 123 = 0`},
	{name: "q3", about: "join auctions with sellers",
		columns: "name STRING, city STRING, state STRING, auction BIGINT",
		sql: `
			SELECT p.name, p.city, p.state, a.id
			FROM person p JOIN auction a ON a.seller = p.id
			WHERE p.state IN ('CA', 'ID', 'OR') AND a.category = 10`},
	{name: "q4", about: "average closing price",
		columns: "category BIGINT, average BIGINT", key: "category",
		sql: `
			WITH closing AS (
			  SELECT a.category, max(b.price) AS price
			  FROM bid b JOIN auction a ON a.id = b.auction AND b.ts >= a.ts AND b.ts <= a.expires
			  GROUP BY a.category, a.id)
			SELECT category, sum(price) / count(*) FROM closing GROUP BY category`},
	{name: "q5", about: "top of sliding windows",
		columns: "window_end TIMESTAMP(3), auction BIGINT, bids BIGINT",
		sql: `
			WITH counts AS (
			  SELECT window_start, window_end, auction, count(*) AS bids
			  FROM TABLE(HOP(TABLE bid, DESCRIPTOR(ts), INTERVAL '2' SECOND, INTERVAL '10' SECOND))
			  GROUP BY window_start, window_end, auction)
			SELECT window_end, auction, bids
			FROM (SELECT *, row_number() OVER (PARTITION BY window_start, window_end ORDER BY bids DESC, auction) AS place FROM counts)
			WHERE place = 1`,
		duckdb: `
			SELECT time_bucket(INTERVAL 2 SECOND, ts) + to_seconds(2 * slide) AS window_end, auction, count(*) AS bids
			FROM bid, range(1, 6) slides(slide) GROUP BY window_end, auction
			QUALIFY row_number() OVER (PARTITION BY window_end ORDER BY bids DESC, auction) = 1`},
	{name: "q7", about: "highest bid of each window",
		columns: "auction BIGINT, bidder BIGINT, price BIGINT, ts TIMESTAMP(3), extra STRING",
		sql: `
			SELECT auction, bidder, price, ts, extra
			FROM (
			  SELECT *, row_number() OVER (PARTITION BY window_start, window_end ORDER BY price DESC, ts) AS place
			  FROM TABLE(TUMBLE(TABLE bid, DESCRIPTOR(ts), INTERVAL '10' SECOND)))
			WHERE place = 1`,
		duckdb: `
			SELECT auction, bidder, price, ts, extra FROM bid
			QUALIFY row_number() OVER (PARTITION BY time_bucket(INTERVAL 10 SECOND, ts) ORDER BY price DESC, ts) = 1`},
	{name: "q8", about: "window join of new sellers",
		columns: "person BIGINT, name STRING, window_start TIMESTAMP(3)",
		sql: `
			WITH joined AS (
			  SELECT window_start, window_end, id, name FROM TABLE(TUMBLE(TABLE person, DESCRIPTOR(ts), INTERVAL '10' SECOND))
			  GROUP BY window_start, window_end, id, name
			), sold AS (
			  SELECT window_start, window_end, seller FROM TABLE(TUMBLE(TABLE auction, DESCRIPTOR(ts), INTERVAL '10' SECOND))
			  GROUP BY window_start, window_end, seller)
			SELECT j.id, j.name, j.window_start
			FROM joined j JOIN sold s ON s.window_start = j.window_start AND s.window_end = j.window_end AND s.seller = j.id`,
		duckdb: `
			SELECT DISTINCT p.id, p.name, time_bucket(INTERVAL 10 SECOND, p.ts)
			FROM person p JOIN auction a ON a.seller = p.id AND time_bucket(INTERVAL 10 SECOND, a.ts) = time_bucket(INTERVAL 10 SECOND, p.ts)`},
	{name: "q9", about: "winning bids",
		columns: tables[1].columns + ", bidder BIGINT, price BIGINT, bid_ts TIMESTAMP(3), bid_extra STRING", key: "id",
		sql: `
			WITH offers AS (
			  SELECT a.id, a.item, a.description, a.opening, a.reserve, CAST(a.ts AS TIMESTAMP(3)) AS opened, a.expires, a.seller, a.category, a.extra,
			    b.bidder, b.price, CAST(b.ts AS TIMESTAMP(3)) AS bid_ts, b.extra AS bid_extra
			  FROM bid b JOIN auction a ON a.id = b.auction AND b.ts >= a.ts AND b.ts <= a.expires)
			SELECT id, item, description, opening, reserve, opened, expires, seller, category, extra, bidder, price, bid_ts, bid_extra
			FROM (SELECT *, row_number() OVER (PARTITION BY id ORDER BY price DESC, bid_ts) AS place FROM offers)
			WHERE place = 1`},
	{name: "q11", about: "sessions",
		columns: "bidder BIGINT, bids BIGINT, window_start TIMESTAMP(3), window_end TIMESTAMP(3)",
		sql: `
			SELECT bidder, count(*), window_start, window_end
			FROM TABLE(SESSION(TABLE bid PARTITION BY bidder, DESCRIPTOR(ts), INTERVAL '10' SECOND))
			GROUP BY window_start, window_end, bidder`,
		duckdb: `
			WITH gaps AS (SELECT bidder, ts, coalesce(ts - lag(ts) OVER (PARTITION BY bidder ORDER BY ts) > INTERVAL 10 SECOND, true) AS opens FROM bid),
			sessions AS (SELECT bidder, ts, sum(opens::INT) OVER (PARTITION BY bidder ORDER BY ts) AS number FROM gaps)
			SELECT bidder, count(*), min(ts), max(ts) + INTERVAL 10 SECOND FROM sessions GROUP BY bidder, number`},
	{name: "q14", about: "expressions",
		columns: "auction BIGINT, bidder BIGINT, euros DECIMAL(23, 3), shift STRING, ts TIMESTAMP(3), extra STRING, letters BIGINT",
		sql: `
			SELECT auction, bidder, price * 0.908,
			  CASE WHEN hour(ts) BETWEEN 8 AND 18 THEN 'day' WHEN hour(ts) NOT BETWEEN 7 AND 19 THEN 'night' ELSE 'twilight' END,
			  ts, extra, char_length(extra) - char_length(replace(extra, 'c', ''))
			FROM bid WHERE price * 0.908 > 1000000 AND price * 0.908 < 50000000`},
	{name: "q15", about: "distinct counts by day",
		columns: "bid_day STRING, " + statisticColumns, key: "bid_day",
		sql: `
			SELECT bid_day, ` + statistics + `
			FROM (SELECT *, date_format(ts, 'yyyy-MM-dd') AS bid_day FROM bid) GROUP BY bid_day`},
	{name: "q16", about: "distinct counts by channel",
		columns: "channel STRING, bid_day STRING, latest STRING, " + statisticColumns, key: "channel, bid_day",
		sql: `
			SELECT channel, bid_day, max(date_format(ts, 'HH:mm')), ` + statistics + `
			FROM (SELECT *, date_format(ts, 'yyyy-MM-dd') AS bid_day FROM bid) GROUP BY channel, bid_day`},
	{name: "q17", about: "aggregates by auction",
		columns: "auction BIGINT, bid_day STRING, " + byPriceColumns("bids") + ", lowest BIGINT, highest BIGINT, average BIGINT, total BIGINT", key: "auction, bid_day",
		sql: `
			SELECT auction, bid_day, ` + byPrice("count(*)") + `,
			  min(price), max(price), sum(price) / count(*), sum(price)
			FROM (SELECT *, date_format(ts, 'yyyy-MM-dd') AS bid_day FROM bid) GROUP BY auction, bid_day`},
	{name: "q18", about: "last bid by key",
		columns: bidColumns, key: "auction, bidder",
		sql: `
			WITH ranked AS (SELECT *, row_number() OVER (PARTITION BY auction, bidder ORDER BY ts DESC) AS place FROM bid)
			SELECT auction, bidder, price, channel, url, ts, extra FROM ranked WHERE place = 1`},
	{name: "q19", about: "top ten by auction",
		columns: bidColumns + ", place BIGINT", key: "auction, place",
		sql: `
			WITH ranked AS (SELECT *, row_number() OVER (PARTITION BY auction ORDER BY price DESC, ts) AS place FROM bid)
			SELECT auction, bidder, price, channel, url, ts, extra, place FROM ranked WHERE place <= 10`},
	{name: "q20", about: "join bids with auctions",
		columns: bidColumns + ", item STRING, description STRING, opening BIGINT, reserve BIGINT, opened TIMESTAMP(3), expires TIMESTAMP(3), seller BIGINT, category BIGINT, auction_extra STRING",
		sql: `
			SELECT b.auction, b.bidder, b.price, b.channel, b.url, CAST(b.ts AS TIMESTAMP(3)), b.extra,
			  a.item, a.description, a.opening, a.reserve, CAST(a.ts AS TIMESTAMP(3)), a.expires, a.seller, a.category, a.extra
			FROM auction a JOIN bid b ON b.auction = a.id AND a.category = 10`},
	{name: "q21", about: "regular expression",
		columns: "auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, channel_id STRING",
		sql: `
			SELECT * FROM (
			  SELECT auction, bidder, price, channel,
			    CASE lower(channel) WHEN 'search' THEN '0' WHEN 'social' THEN '1' WHEN 'mail' THEN '2' WHEN 'store' THEN '3'
			    ELSE regexp_extract(url, '[?&]channel_id=([^&]+)', 1) END AS channel_id
			  FROM bid)
			WHERE channel_id <> ''`},
	{name: "q22", about: "split strings",
		columns: "auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, section STRING, aisle STRING, shelf STRING",
		sql: `
			SELECT b.auction, b.bidder, b.price, b.channel, split_index(b.url, '/', 3), split_index(b.url, '/', 4), split_index(b.url, '/', 5)
			FROM bid b`},
	{name: "q23", about: "join of three",
		columns: "bidder BIGINT, price BIGINT, channel STRING, url STRING, bid_extra STRING, name STRING, email STRING, card STRING, city STRING, state STRING, person_extra STRING, " +
			"item STRING, description STRING, opening BIGINT, reserve BIGINT, opened TIMESTAMP(3), expires TIMESTAMP(3), category BIGINT, auction_extra STRING",
		sql: `
			SELECT b.bidder, b.price, b.channel, b.url, b.extra, p.name, p.email, p.card, p.city, p.state, p.extra,
			  a.item, a.description, a.opening, a.reserve, CAST(a.ts AS TIMESTAMP(3)), a.expires, a.category, a.extra
			FROM bid b JOIN person p ON b.bidder = p.id JOIN auction a ON b.bidder = a.seller`},
}
