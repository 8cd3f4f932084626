-- The table of the design in confirmations.go.
CREATE TABLE confirmations (order_id text PRIMARY KEY, body jsonb);
