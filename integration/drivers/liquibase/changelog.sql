--liquibase formatted sql

--changeset billing:1
CREATE TABLE inbox (order_id varchar(200) PRIMARY KEY);
