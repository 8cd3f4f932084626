"""Tests the order service with a broker that loses the first acknowledgement of every
batch. The producer sends each batch again."""

import pytest

from order_service import order_producer, place

lost_acks = pytest.mark.fencepost("disconnect after produce topic=orders attempt=1 times=all", topics=["orders"])


@lost_acks
def test_orders_survive_lost_acks(fencepost):
    place(order_producer(fencepost.bootstrap_servers), 10)


@lost_acks
def test_without_idempotence_orders_are_duplicated(fencepost):
    place(order_producer(fencepost.bootstrap_servers, idempotent=False), 10)
    with pytest.raises(AssertionError, match="(?s)duplicated.*o-0"):
        fencepost.check()
