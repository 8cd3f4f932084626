"""Prints what psycopg shows of a deadlock. TestDriversDeadlock runs it."""

import os
import sys

import psycopg


def raise_balance(db: psycopg.Connection, customer: str) -> None:
    try:
        result = db.execute("UPDATE accounts SET balance = balance + 1 WHERE customer = %s", [customer]).statusmessage
    except psycopg.Error as e:
        result = f"{type(e).__name__} {e.sqlstate} {e.diag.message_primary}"
    print(result, db.info.transaction_status.name, flush=True)


with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
    raise_balance(connection, "ana")
    sys.stdin.read()
    raise_balance(connection, "bob")
    raise_balance(connection, "bob")
    connection.commit()
    raise_balance(connection, "bob")
