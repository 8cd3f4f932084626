-- The table of the designs read-model and batched-model.
CREATE TABLE latest (customer text PRIMARY KEY, cents int);
