INSERT INTO products VALUES ('tea');
INSERT INTO accounts (customer, balance) VALUES ('ana', 100000), ('bob', 100000), ('cem', 100000);
