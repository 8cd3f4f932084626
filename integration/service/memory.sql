-- The table of the design memory-shortcut.
CREATE TABLE results (order_id text, result text, deliveries integer);
