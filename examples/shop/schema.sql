create table orders (ref text primary key, cents integer not null);
create table outbox (id bigserial primary key, key text not null, value text not null);
create table shipments (ref text primary key);
create table dead_letters (value bytea);
