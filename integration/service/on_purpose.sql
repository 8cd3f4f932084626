-- The tables of the designs in on_purpose.go.
CREATE TABLE orders (id text PRIMARY KEY, customer text, cents int, status text, payment text);
CREATE TABLE payments (id text PRIMARY KEY, cents int);
CREATE TABLE parts (id text PRIMARY KEY, customer text, payment text, shipment text, changed_by text);
CREATE TABLE entries (id text PRIMARY KEY, account bigint, memo text, cents int);
CREATE TABLE holds (account bigint PRIMARY KEY);
CREATE TABLE merged (id text PRIMARY KEY, cents int);
