-- The table of the design histories.
CREATE TABLE histories (customer text PRIMARY KEY, orders jsonb);
