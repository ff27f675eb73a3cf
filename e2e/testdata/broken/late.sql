-- Some orders are 70 s old, and the watermark allows for 5 s.
CREATE TABLE orders (placed BIGINT, ts AS TO_TIMESTAMP_LTZ(placed, 0), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND)
WITH ('connector' = 'filesystem', 'path' = 'orders.json', 'follow' = 'true');

SELECT window_end, COUNT(*) AS n FROM TABLE(TUMBLE(TABLE orders, DESCRIPTOR(ts), INTERVAL '5' SECOND)) GROUP BY window_start, window_end;
