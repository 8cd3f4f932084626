"""Raises a customer's balance for each order, with PyMySQL. With --wrong it commits the row of the inbox first."""

import os
import sys
from urllib.parse import unquote, urlsplit

import pymysql
from orders import MARK, RAISE, Order, consume


def bill(db: pymysql.Connection, order: Order) -> None:
    try:
        with db.cursor() as cursor:  # PyMySQL turns autocommit off, and sends no BEGIN
            cursor.execute(MARK, [order["id"]])
            if "--wrong" in sys.argv:
                db.commit()
            cursor.execute(RAISE, [order["cents"], order["customer"]])
            db.commit()
    except pymysql.IntegrityError:
        db.rollback()


def main() -> None:
    url = urlsplit(os.environ["DATABASE_URL"])
    password = unquote(url.password or "")
    db = pymysql.connect(host=url.hostname, port=url.port or 3306, user=url.username, password=password, database=url.path[1:])
    consume(lambda order: bill(db, order))


if __name__ == "__main__":
    main()
