-- Each visit is a group that stays for ever.
CREATE TABLE visits (n BIGINT) WITH ('connector' = 'generate', 'rate' = '1000');
CREATE TABLE nowhere (n BIGINT, hits BIGINT) WITH ('connector' = 'blackhole');

INSERT INTO nowhere SELECT n, COUNT(*) FROM visits GROUP BY n;
