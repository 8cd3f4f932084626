-- The tables of the designs in sql.go, and of the services in ../drivers.
CREATE TABLE inbox (order_id text PRIMARY KEY, seen timestamptz DEFAULT now());
CREATE TABLE ledger (id bigserial PRIMARY KEY, order_id text, cents integer);
CREATE TABLE accounts (customer text PRIMARY KEY, balance bigint);
CREATE TABLE latest (customer text PRIMARY KEY, order_id text, cents integer);
CREATE TABLE outbox (id bigserial PRIMARY KEY, order_id text);
INSERT INTO accounts VALUES ('ana', 100000), ('bob', 100000), ('cem', 100000), ('shop', 0);
