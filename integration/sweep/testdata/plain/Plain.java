import java.io.StringReader;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringSerializer;

class Plain {
    public static void main(String[] args) throws Exception {
        var settings = new Properties();
        settings.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
        settings.load(new StringReader("""
            # SETTINGS
            """));
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int n = 0; n < 3; n++) send(producer, n, List.of(args).contains("resends"));
        }
    }

    static void send(KafkaProducer<String, String> producer, int n, boolean resends) throws Exception {
        try {
            producer.send(new ProducerRecord<>("orders", "o-" + n, "order " + n)).get();
        } catch (ExecutionException e) {
            if (!resends || !(e.getCause() instanceof TimeoutException)) throw e;
            send(producer, n, resends);
        }
    }
}
