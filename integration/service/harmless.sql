-- The tables of the designs in harmless.go.
CREATE TABLE bookings (id text PRIMARY KEY, cents int);
CREATE TABLE receipts (id text PRIMARY KEY, cents int, history jsonb);
CREATE TABLE orders (id text PRIMARY KEY, status text, version int);
CREATE TABLE audit (order_id text);
