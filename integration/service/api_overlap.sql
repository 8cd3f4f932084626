-- The further tables of the designs in api_overlap.go.
CREATE TABLE relay_position (id bigint);
INSERT INTO relay_position VALUES (0);
CREATE TABLE stock (item text PRIMARY KEY, units integer, version integer DEFAULT 0);
INSERT INTO stock (item, units) VALUES ('tea', 2), ('rice', 9), ('salt', 9);
CREATE TABLE seats (name text, unique_name text UNIQUE);
