{function}
CREATE TABLE orders (
  id BIGINT, user STRING, shop STRING, cents BIGINT, at TIMESTAMP(3),
  WATERMARK FOR at AS at - INTERVAL '1' SECOND
) WITH ('connector' = 'filesystem', 'path' = '{input}');

CREATE TABLE totals (user STRING, window_start TIMESTAMP(3), total BIGINT) WITH ('connector' = 'filesystem', 'path' = 'out.json');

INSERT INTO totals
SELECT user, window_start, sum({due})
FROM TABLE(TUMBLE(TABLE orders, DESCRIPTOR(at), INTERVAL '1' MINUTE))
GROUP BY user, window_start, window_end;
