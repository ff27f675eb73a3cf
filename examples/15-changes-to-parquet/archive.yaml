# Every change of a PostgreSQL table goes into Parquet files by day, exactly once. DuckDB then has the table's history, and its current rows.
# The server needs wal_level = logical.
#
#   cd examples/15-changes-to-parquet
#   export GSTORM_SECRET_DB=postgres://localhost/shop
#   psql $GSTORM_SECRET_DB -c "CREATE TABLE orders (id bigserial PRIMARY KEY, shop text, amount numeric(12, 2))"
#   gstorm run archive.yaml --state state
#
# Insert, update and delete some rows, and run current.duckdb with DuckDB: duckdb < current.duckdb
# Then kill gstorm, change more rows, and start it again.
name: archive
spouts:
  - id: changes
    builtin: postgres_changes
    options: {url: $secret:DB, tables: orders, start: first, fields: [id, shop, amount], metadata: [operation, timestamp]}
bolts:
  - id: files
    builtin: parquet
    options:
      path: orders
      columns: id BIGINT, shop STRING, amount DECIMAL(12, 2), operation STRING, `timestamp` TIMESTAMP(3)
      partition_by: day
      max_age: 2 # so that you need not wait. Minutes give fewer and larger files
streams:
  - {from: changes, to: files, grouping: {type: GLOBAL}}
