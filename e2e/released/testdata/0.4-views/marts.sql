CREATE TABLE sales (id INT, shop STRING, cents INT) WITH ('connector' = 'filesystem', 'path' = 'sales-*.json');
CREATE TABLE counts (shop STRING PRIMARY KEY NOT ENFORCED, n BIGINT) WITH ('connector' = 'sqlite', 'path' = 'out.db', 'table' = 'counts');
CREATE TABLE totals (shop STRING PRIMARY KEY NOT ENFORCED, cents BIGINT) WITH ('connector' = 'sqlite', 'path' = 'out.db', 'table' = 'totals');
CREATE VIEW highest AS SELECT * FROM sales QUALIFY row_number() OVER (PARTITION BY id ORDER BY cents DESC) = 1;
INSERT INTO counts SELECT shop, count(*) FROM highest GROUP BY shop;
INSERT INTO totals SELECT shop, sum(cents) FROM highest GROUP BY shop;
