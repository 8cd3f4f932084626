"""Raises a customer's balance for each order, with psycopg. With --wrong it commits the row of the inbox first."""

import contextlib
import os
import sys

import psycopg
from orders import MARK, RAISE, Order, consume


def bill(db: psycopg.Connection, order: Order) -> None:
    try:
        with db.pipeline() if "--pipeline" in sys.argv else contextlib.nullcontext():
            db.execute(MARK, [order["id"]])
            if "--wrong" in sys.argv:
                db.commit()
            db.execute(RAISE, [order["cents"], order["customer"]])
            db.commit()
    except psycopg.errors.UniqueViolation:
        db.rollback()


def main() -> None:
    db = psycopg.connect(os.environ["DATABASE_URL"], prepare_threshold=2)  # so statements are prepared within a run
    consume(lambda order: bill(db, order))


if __name__ == "__main__":
    main()
