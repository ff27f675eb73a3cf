CREATE TABLE orders (id BIGINT, usr STRING, cents BIGINT, at TIMESTAMP(3), WATERMARK FOR at AS at - INTERVAL '5' SECOND)
WITH ('connector' = 'filesystem', 'path' = 'o.json');
CREATE TABLE totals (first_id BIGINT, total BIGINT) WITH ('connector' = 'filesystem', 'path' = 'out.txt', 'format' = 'json');
INSERT INTO totals SELECT min(id), sum(cents) FROM TUMBLE(orders, at, INTERVAL '1' DAY) GROUP BY usr, window_start, window_end;
