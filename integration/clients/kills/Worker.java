import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The kill loop's workers on Kafka's own client; see programWorkers and workerRole in ../../command/kill_loop_workers_test.go. */
class Worker {
    static final CountDownLatch stopped = new CountDownLatch(1);
    static String address, library, name;

    public static void main(String[] args) throws InterruptedException {
        address = args[0];
        library = args[1];
        name = library + "-" + args[2];
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> fail(e));
        new Thread(Worker::awaitEndOfInput).start();
        switch (args[2]) {
            case "produce" -> produce();
            case "transact" -> transact();
            default -> copy();
        }
    }

    static void fail(Throwable e) {
        e.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    static void awaitEndOfInput() {
        try {
            System.in.readAllBytes();
            stopped.countDown();
        } catch (IOException e) {
            fail(e);
        }
    }

    /** Waits for a millisecond, and reports whether standard input is still open. */
    static boolean pace() throws InterruptedException {
        return !stopped.await(1, TimeUnit.MILLISECONDS);
    }

    static Properties settings(Object... pairs) {
        var p = new Properties();
        p.put("bootstrap.servers", address);
        p.put("client.id", name);
        p.put("reconnect.backoff.ms", 10);
        p.put("reconnect.backoff.max.ms", 50);
        p.put("retry.backoff.ms", 10);
        p.put("retry.backoff.max.ms", 50);
        for (int i = 0; i < pairs.length; i += 2) p.put(pairs[i], pairs[i + 1]);
        return p;
    }

    static KafkaProducer<String, String> producer(Object... pairs) {
        var settings = settings(pairs);
        settings.put("enable.idempotence", true);
        settings.put("linger.ms", 0);
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    static KafkaProducer<String, String> transactionalProducer() {
        var producer = producer("transactional.id", name, "transaction.timeout.ms", 300_000, "max.block.ms", 300_000);
        producer.initTransactions();
        return producer;
    }

    static ProducerRecord<String, String> record(String topic, int n) {
        return new ProducerRecord<>(topic, n % 2, null, Integer.toString(n));
    }

    static void produce() throws InterruptedException {
        try (var producer = producer()) {
            for (int n = 0; pace(); n++) {
                var record = record(library, n);
                producer.send(record, (stored, e) -> {
                    if (e != null) fail(e);
                    System.out.println(record.value() + " " + stored.offset());
                });
            }
        }
    }

    static void transact() throws InterruptedException {
        try (var producer = transactionalProducer()) {
            for (int n = 0; pace(); n++) {
                producer.beginTransaction();
                producer.send(record(library + "-a", n));
                producer.send(record(library + "-b", n));
                producer.flush(); // an abort would discard the records before they are sent
                if (n % 5 == 0) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                    System.out.println(n + " -1");
                }
            }
        }
    }

    static void copy() throws InterruptedException {
        var settings = settings("group.id", name, "auto.offset.reset", "earliest", "enable.auto.commit", false,
            "isolation.level", "read_committed", "session.timeout.ms", 6000, "heartbeat.interval.ms", 100, "fetch.max.wait.ms", 100);
        try (var producer = transactionalProducer()) {
            while (pace()) {
                try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                    copyAsMember(consumer, producer);
                } catch (CommitFailedException e) { // the broker does not know the member
                    producer.abortTransaction(); // the next consumer begins at the committed offsets
                }
            }
        }
    }

    static void copyAsMember(KafkaConsumer<String, String> consumer, KafkaProducer<String, String> producer) throws InterruptedException {
        consumer.subscribe(List.of(library));
        while (pace()) {
            var records = consumer.poll(Duration.ofMillis(100));
            if (records.isEmpty()) continue;
            producer.beginTransaction();
            for (var r : records) producer.send(new ProducerRecord<>(library + "-copy", r.partition(), null, r.value()));
            producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            producer.commitTransaction();
            for (var r : records) System.out.println(r.value() + " -1");
        }
    }
}
