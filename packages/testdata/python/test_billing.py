import sys

from fencepost import sweep


def test_every_order_is_billed_once():
    sweep(
        [sys.executable, "billing.py", "{dir}/db"],
        input={"orders": [{"id": f"o-{n}"} for n in range(10, 22)]},
        effects='sqlite3 {dir}/db "select order_id from ledger"',
    )
