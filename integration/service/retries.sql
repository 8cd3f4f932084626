CREATE TABLE orders (id text PRIMARY KEY, status text NOT NULL);
INSERT INTO orders SELECT 'o-' || lpad(n::text, 2, '0'), 'new' FROM generate_series(1, 12) n;
CREATE TABLE credits (customer text PRIMARY KEY, cents bigint NOT NULL);
INSERT INTO credits VALUES ('ana', 1000), ('bob', 1000), ('cem', 1000);
CREATE TABLE flags (id int PRIMARY KEY, done boolean NOT NULL);
INSERT INTO flags SELECT n, false FROM generate_series(1, 12) n;
