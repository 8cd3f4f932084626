"""Runs statements, and prints what the rule of the shop example does after their error.

probe.py URL LOCK STATEMENT..., where another connection runs LOCK first, and commits it only at the statement UNLOCK.
"""

import sys
from urllib.parse import unquote, urlsplit

import psycopg
import pymysql
from failures import must_wait


def connect(url, autocommit):
    at = urlsplit(url)
    if at.scheme != "mysql":
        return psycopg.connect(url, autocommit=autocommit)
    return pymysql.connect(host=at.hostname, port=at.port, user=at.username, password=unquote(at.password), database=at.path[1:],
                           autocommit=autocommit)


def report(error, waits):
    print("waits" if waits else "sets aside", "after", error.sqlstate, repr(error))


url, lock, *statements = sys.argv[1:]
try:
    other, own = connect(url, False), connect(url, True)
    other.cursor().execute(lock)
    for statement in statements:
        if statement == "UNLOCK":
            other.commit()
        else:
            own.cursor().execute(statement)
except psycopg.Error as error:
    report(error, must_wait(error.sqlstate))
except pymysql.Error as error:
    report(error, must_wait(error.sqlstate, error.args[0]))
