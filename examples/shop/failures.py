"""The errors of PostgreSQL, MySQL and MariaDB after which a consumer must not set its record aside."""

# 08 connection, 25006 read-only, 28 login, 3D no database, 40 deadlock, 53 resources, 55 lock,
# 57 and 70 timeout or shutdown. Of class 42, take only a missing grant, table or column.
STATES = ("08", "25006", "28", "3D", "40", "53", "55", "57", "70", "42501", "42P01", "42703", "42S")

# With MySQL and MariaDB, these have no SQLSTATE that tells them from the errors of a bad record.
MYSQL_CODES = (
    *(1290, 1836),  # read-only
    *(1020, 1205, 3024, 3572),  # write conflict, lock or timeout
    *(1044, 1049, 1142, 1143, 1370, 1820, 1862, 3118, 4151),  # grant, database or account
    *(1021, 1040, 1114, 1203, 1226),  # disk or connections
    *(2003, 2006, 2013),  # from the driver, which has no connection
)


def must_wait(sqlstate: str | None, mysql_code: int | None = None) -> bool:
    """Returns whether an error is temporary, such as a deadlock, or would fail every record, such as a missing table."""
    return (sqlstate or "").startswith(STATES) or mysql_code in MYSQL_CODES
