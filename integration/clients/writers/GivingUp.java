import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Is confluent_giving_up.py with Kafka's own client, whose delivery limit is four seconds. */
class GivingUp {
    static final int ATTEMPTS = 3;

    public static void main(String[] args) throws Exception {
        String mode = args[0];
        boolean transactional = mode.equals("aborts");
        var settings = new Properties();
        settings.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
        settings.put("request.timeout.ms", 3000);
        settings.put("delivery.timeout.ms", 4000);
        if (transactional) settings.put("transactional.id", "orders");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            if (transactional) producer.initTransactions();
            for (int n = 0; n < 3; n++) {
                try {
                    send(producer, n, transactional, transactional || mode.equals("resends") ? ATTEMPTS : 1);
                } catch (ExecutionException e) {
                    if (!mode.equals("logs")) throw e;
                    System.out.println(e);
                }
            }
        }
    }

    static void send(KafkaProducer<String, String> producer, int n, boolean transactional, int attempts) throws Exception {
        if (transactional) producer.beginTransaction();
        try {
            producer.send(new ProducerRecord<>("orders", "o-" + n, "order " + n)).get();
        } catch (ExecutionException e) {
            if (transactional) producer.abortTransaction();
            if (attempts == 1) throw e;
            send(producer, n, transactional, attempts - 1);
            return;
        }
        if (transactional) producer.commitTransaction();
    }
}
