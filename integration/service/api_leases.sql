-- The columns that api-leases needs beside those of api.sql.
ALTER TABLE outbox ADD COLUMN claimed boolean DEFAULT false, ADD COLUMN created timestamptz DEFAULT now(), ADD COLUMN locked timestamptz;
