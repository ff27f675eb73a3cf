CREATE FUNCTION price RETURNS BIGINT AS 'prices.py:price';
CREATE TABLE usage (name STRING, at TIMESTAMP(3), rate DECIMAL(4, 2), units BIGINT) WITH ('connector' = 'filesystem', 'path' = 'usage.json');
CREATE TABLE cents WITH ('connector' = 'filesystem', 'path' = 'cents.json');
INSERT INTO cents SELECT name, at, rate, price(units) AS cents FROM usage;
