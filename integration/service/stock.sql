-- The tables of the designs in stock.go.
CREATE TABLE stock (id integer PRIMARY KEY, customer text, available bigint);
CREATE TABLE deliveries (id bigserial PRIMARY KEY, order_id text, source text UNIQUE);
INSERT INTO stock VALUES (101, 'bob', 1000), (102, 'cem', 2000), (103, 'ana', 3000);
