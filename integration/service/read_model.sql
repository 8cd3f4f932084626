-- The table of the designs read-model, batched-model and full-batches.
CREATE TABLE latest (customer text PRIMARY KEY, cents int);
