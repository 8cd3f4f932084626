CREATE TABLE parcels (id text PRIMARY KEY, cents int, status text, last_event text, version int DEFAULT 1);
CREATE TABLE trail (parcel text, event text, status_before text, PRIMARY KEY (parcel, event));
CREATE TABLE accounts (id text PRIMARY KEY, cents bigint, changed_by text, last_cents int);
CREATE TABLE positions (topic text PRIMARY KEY, next_offset bigint);
