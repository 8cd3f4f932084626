-- The tables of the designs in thresholds.go. The type numeric takes a number of any size.
CREATE TABLE stock (item text PRIMARY KEY, remaining numeric);
CREATE TABLE reservations (order_id text PRIMARY KEY, item text);
CREATE TABLE meters (meter text PRIMARY KEY, seq numeric);
CREATE TABLE readings (meter text, seq numeric, watts numeric);
CREATE TABLE bookings (id text PRIMARY KEY, customer text, cents integer);
CREATE TABLE frozen (customer text PRIMARY KEY);
CREATE TABLE dead_letters (value bytea);
CREATE TABLE tickets (id text, seat integer, PRIMARY KEY (id, seat));
CREATE TABLE prices (item bigint PRIMARY KEY, cents bigint);
CREATE TABLE notes (item bigint PRIMARY KEY, note text);
INSERT INTO stock VALUES ('lamp', 12);
INSERT INTO meters VALUES ('hall', 0);
