"""Writes orders to the Kafka broker in KAFKA_BOOTSTRAP_SERVERS. The exit code is 1 if
an order was not acknowledged.

    python3 order_service.py [ORDERS]     10 orders by default

IDEMPOTENCE=false turns the producer's idempotence off.
"""

import os
import sys

from confluent_kafka import KafkaException, Producer


def order_producer(bootstrap_servers, idempotent=True):
    return Producer(
        {
            "bootstrap.servers": bootstrap_servers,
            "enable.idempotence": idempotent,  # off by default
            "acks": "all",
            "linger.ms": 0,
            # How long to wait for a response, one minute by default.
            "socket.timeout.ms": 2000,
            # How long to retry before a record fails, five minutes by default.
            "delivery.timeout.ms": 10000,
            # librdkafka waits up to ten seconds before it reconnects.
            "reconnect.backoff.max.ms": 100,
        }
    )


def place(producer, orders):
    """Writes the orders one after another. Raises if one is not acknowledged."""
    errors = []
    for n in range(orders):
        producer.produce(
            "orders",
            key=f"o-{n}",
            value=f"order {n}",
            on_delivery=lambda error, _: error and errors.append(error),
        )
        producer.flush()
        if errors:
            raise KafkaException(errors[0])


def main():
    orders = int(sys.argv[1]) if len(sys.argv) > 1 else 10
    idempotent = os.environ.get("IDEMPOTENCE") != "false"
    try:
        place(order_producer(os.environ["KAFKA_BOOTSTRAP_SERVERS"], idempotent), orders)
    except KafkaException as e:
        sys.exit(f"not every order was acknowledged: {e}")
    print(f"{orders} orders placed")


if __name__ == "__main__":
    main()
