SET 'parallelism.default' = '2';
CREATE FUNCTION doubled RETURNS BIGINT AS 'doubled.py:doubled';
CREATE TABLE orders (id BIGINT, at TIMESTAMP(3), user STRING, amount DECIMAL(9, 2), WATERMARK FOR at AS at - INTERVAL '10' MINUTE)
WITH ('connector' = 'filesystem', 'path' = 'orders.json');
CREATE TABLE hours WITH ('connector' = 'filesystem', 'path' = 'stored/queries/hours.json');
CREATE TABLE sessions WITH ('connector' = 'filesystem', 'path' = 'stored/queries/sessions.json');
CREATE TABLE pairs WITH ('connector' = 'filesystem', 'path' = 'stored/queries/pairs.json');
CREATE TABLE running WITH ('connector' = 'filesystem', 'path' = 'stored/queries/running.json');
INSERT INTO hours SELECT user, sum(amount) AS total FROM TUMBLE(orders, at, INTERVAL '1' HOUR) GROUP BY window_end, ROLLUP (user);
INSERT INTO sessions SELECT min(id) AS first, count(*) AS n FROM SESSION(orders PARTITION BY (user), at, INTERVAL '30' MINUTE) GROUP BY user, window_end;
INSERT INTO pairs SELECT x.id AS x, y.id AS y FROM orders x JOIN orders y ON x.user = y.user AND y.at BETWEEN x.at AND x.at + INTERVAL '20' MINUTE;
INSERT INTO running SELECT id, doubled(count(*) OVER (PARTITION BY user ORDER BY at)) AS twice FROM orders;
