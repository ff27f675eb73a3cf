CREATE TABLE sales (at TIMESTAMP, n INT) WITH ('connector' = 'filesystem', 'path' = 'sales-*.json');
CREATE TABLE recent (k INT PRIMARY KEY NOT ENFORCED, total BIGINT) WITH ('connector' = 'sqlite', 'path' = 'out.db', 'table' = 'recent');
CREATE TABLE newest (k INT PRIMARY KEY NOT ENFORCED, total BIGINT) WITH ('connector' = 'sqlite', 'path' = 'out.db', 'table' = 'newest');
INSERT INTO recent SELECT n % 1, sum(n) FROM sales WHERE at > now() - INTERVAL '1 day' GROUP BY 1;
INSERT INTO newest SELECT n % 1, sum(n) FROM sales WHERE at > (SELECT max(at) FROM sales) - INTERVAL '7 days' GROUP BY 1;
