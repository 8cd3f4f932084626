-- The tables of the designs in rows.go and read_model.go.
CREATE TABLE items (id int PRIMARY KEY, name text);
CREATE TABLE marks (order_id text PRIMARY KEY, part int, off bigint);
CREATE TABLE bookings (id bigserial PRIMARY KEY, order_id text, cents int);
CREATE TABLE latest (customer text PRIMARY KEY, cents int);
