-- The tables that the design loader needs beside those of schema.sql.
CREATE TABLE progress (next_offset bigint);
CREATE TABLE loads (id bigserial PRIMARY KEY, tool text);
INSERT INTO progress VALUES (0);
