CREATE FUNCTION fee RETURNS BIGINT AS 'fees.js:fee';
CREATE TABLE orders (usr STRING, cents BIGINT) WITH ('connector' = 'filesystem', 'path' = 'o.json');
CREATE TABLE fees (usr STRING, fee BIGINT) WITH ('connector' = 'filesystem', 'path' = 'out.txt', 'format' = 'json');
INSERT INTO fees SELECT DISTINCT usr, fee(cents) FROM orders;
