CREATE TABLE orders (id BIGINT, at TIMESTAMP(3), user STRING, amount DECIMAL(9, 2), WATERMARK FOR at AS at - INTERVAL '10' MINUTE)
WITH ('connector' = 'filesystem', 'path' = 'orders.json');
CREATE TABLE ids WITH ('connector' = 'filesystem', 'path' = 'stored/rebuild/ids.json');
CREATE TABLE added WITH ('connector' = 'filesystem', 'path' = 'stored/rebuild/added.json');
INSERT INTO ids SELECT id FROM orders;
INSERT INTO added SELECT sum(amount) AS total FROM TUMBLE(orders, at, INTERVAL '1' HOUR) GROUP BY window_end;
