-- The table of read_model.go, with a first unique column that stays NULL.
CREATE TABLE latest (customer text, cents int, email text UNIQUE, UNIQUE (customer));
