"""Sends the body of each POST to the topic orders. Usage: api.py PORT"""

import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

from confluent_kafka import KafkaError, Producer

producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "enable.idempotence": True})


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        errors: list[KafkaError | None] = []
        body = self.rfile.read(int(self.headers["Content-Length"]))
        producer.produce("orders", body, on_delivery=lambda error, _: errors.append(error))
        producer.flush()
        self.send_response(202 if errors == [None] else 503)
        self.end_headers()


HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
