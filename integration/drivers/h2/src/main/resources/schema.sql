-- This script and data.sql fail if they run twice in one database. Hibernate creates the other tables.
CREATE TABLE products (name varchar(20) PRIMARY KEY);
