package billing;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
import org.springframework.data.repository.CrudRepository;
import org.springframework.kafka.annotation.KafkaListener;

/**
 * Writes a row of the ledger for each order. The listener catches nothing, because {@link Failures} handles every exception.
 * It wraps none either, because Spring chooses the backoff again only when the class of the exception changes.
 * Failures goes by the SQLSTATE, because even a TransientDataAccessException may be one that a record causes at every attempt.
 */
@SpringBootApplication
@EnableJpaRepositories(considerNestedRepositories = true)
public class Billing {
  /** This is not the entity, so a record cannot set the id of a row. */
  record Order(String id, String customer, Long cents) {}

  @Entity
  @Table(name = "ledger")
  static class Entry {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    Long id;

    String orderId;
    String customer;
    Long cents;
  }

  interface Ledger extends CrudRepository<Entry, Long> {
    boolean existsByOrderId(String orderId);
  }

  private final Ledger ledger;

  Billing(Ledger ledger) {
    this.ledger = ledger;
  }

  @KafkaListener(topics = "orders", groupId = "billing")
  void bill(Order order) {
    // If two instances pass this check, the unique key rejects one row, and the next attempt returns here.
    if (ledger.existsByOrderId(order.id())) {
      return;
    }
    var entry = new Entry();
    entry.orderId = order.id();
    entry.customer = order.customer();
    entry.cents = order.cents();
    ledger.save(entry);
  }

  public static void main(String[] args) {
    SpringApplication.run(Billing.class, args);
  }
}
