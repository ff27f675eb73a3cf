CREATE TABLE sales (at TIMESTAMP, n INT, WATERMARK FOR at AS at) WITH ('connector' = 'filesystem', 'path' = 'sales-*.json');
CREATE TABLE hours (window_start TIMESTAMP PRIMARY KEY NOT ENFORCED, total BIGINT) WITH ('connector' = 'sqlite', 'path' = 'sql.db', 'table' = 'hours');
INSERT INTO hours SELECT window_start, sum(n) FROM TUMBLE(sales, at, INTERVAL '1' HOUR) GROUP BY window_start, window_end;
