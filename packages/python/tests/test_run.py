import signal
import subprocess
import sys

import pytest
from confluent_kafka import Producer

import fencepost

LOSE_EVERY_ACK = "disconnect after produce attempt=1 times=all"


def produce(broker, idempotence=True):
    producer = Producer({"bootstrap.servers": broker.bootstrap_servers, "enable.idempotence": idempotence, "reconnect.backoff.max.ms": 100})
    producer.produce("orders", "an order", key="o-1", partition=0)
    assert producer.flush(30) == 0


def test_run():
    with fencepost.run(LOSE_EVERY_ACK, topics=["orders:3"], brokers=2, seed=42) as broker:
        assert len(broker.bootstrap_servers.split(",")) == 2
        produce(broker)


def test_run_finds_duplicates():
    with pytest.raises(AssertionError, match="duplicated") as failure:
        with fencepost.run(LOSE_EVERY_ACK, topics=["orders:3"]) as broker:
            produce(broker, idempotence=False)
            [finding] = broker.request("GET", "/verdict?final=true")["topics"][0]["findings"]
    assert (finding["kind"], [copy["offset"] for copy in finding["copies"]]) == ("duplicated", [0, 1])
    failure.match("o-1")


def test_check_fails_once():
    with fencepost.run("disconnect after fetch", topics=["orders:3"]) as broker:
        produce(broker)
        with pytest.raises(AssertionError, match="disconnect after fetch"):
            broker.check()
        assert [rule["rule"] for rule in broker.request("GET", "/verdict?final=true")["unfired"]] == ["disconnect after fetch"]


def test_wait_fired():
    with fencepost.run(topics=["orders"]) as broker:
        broker.add_fault("disconnect after produce name=lost")
        produce(broker)
        broker.wait_fired("lost")


@pytest.mark.parametrize("scenario, message", [
    ({"brokers": 10}, "brokers"),
    ({"topisc": ["orders"]}, 'did you mean "topics"'),
])
def test_errors(scenario, message):
    with pytest.raises(fencepost.FencepostError, match=message):
        with fencepost.run(**scenario):
            pass


def test_no_broker_stays_behind():
    program = "import fencepost; broker = fencepost.Fencepost(); print('ready', flush=True); input()"
    with subprocess.Popen([sys.executable, "-c", program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        assert process.stdout.readline().strip() == b"ready"
        process.send_signal(signal.SIGKILL)
        process.stderr.read()  # ends when the broker has ended, too, because it has the same standard error


def test_command():
    version = subprocess.run([sys.executable, "-m", "fencepost", "version"], capture_output=True, text=True, check=True)
    assert version.stdout.startswith("fencepost ")
