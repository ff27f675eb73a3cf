CREATE FUNCTION fee RETURNS BIGINT AS 'fees.js:fee';
CREATE TABLE orders (id BIGINT, cents BIGINT) WITH ('connector' = 'filesystem', 'path' = 'o.json');
CREATE TABLE fees (id BIGINT, fee BIGINT) WITH ('connector' = 'filesystem', 'path' = 'out.txt', 'format' = 'json');
INSERT INTO fees SELECT id, fee(cents) FROM orders;
