CREATE TABLE items (id BIGINT PRIMARY KEY, label STRING, amount DECIMAL(12, 2))
  WITH ('connector' = 'postgres_changes', 'url' = '$SOURCE', 'table' = 'items');
CREATE TABLE items_totals (label VARCHAR(20) PRIMARY KEY, n BIGINT, total DECIMAL(18, 2), largest DECIMAL(12, 2))
  WITH ('connector' = 'postgres', 'url' = '$TARGET', 'table' = 'items_totals');
INSERT INTO items_totals SELECT label, COUNT(*), SUM(amount), MAX(amount) FROM items GROUP BY label;
