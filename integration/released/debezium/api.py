"""POST /orders writes the order and its outbox row in one transaction. Debezium sends the row to Kafka."""

import json
import os
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg


def store(ref: str, cents: int) -> None:
    payload = json.dumps({"ref": ref, "cents": cents})
    with psycopg.connect(os.environ["DATABASE_URL"]) as db:
        db.execute("insert into orders (ref, cents) values (%s, %s)", (ref, cents))
        db.execute("insert into outboxevent values (%s, 'order', %s, 'OrderPlaced', %s)", (uuid.uuid4(), ref, payload))


class Api(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            store(order["ref"], order["cents"])
        except psycopg.Error as error:
            self.send_error(500, explain=str(error))
            return
        self.send_response(201)
        self.send_header("Content-Length", "0")
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Api).serve_forever()
