-- The tables of the designs in bystanders.go.
CREATE TABLE sales (id text PRIMARY KEY, cents int);
CREATE TABLE worker_status (name text PRIMARY KEY, handled int);
CREATE TABLE changes (kafka_partition int, kafka_offset bigint, cents bigint, body jsonb, PRIMARY KEY (kafka_partition, kafka_offset));
CREATE TABLE receipts_outbox (n bigserial PRIMARY KEY, id text, cents int);
CREATE TABLE books (id text, cents int);
