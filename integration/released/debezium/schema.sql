create table orders (id bigserial primary key, ref text not null, cents int not null);

-- The outbox router reads these columns by default.
create table outboxevent (
  id uuid primary key,
  aggregatetype text not null,
  aggregateid text not null,
  type text not null,
  payload jsonb
);
