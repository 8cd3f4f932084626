package billing;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import jakarta.persistence.Table;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.backoff.FixedBackOff;
import tools.jackson.databind.json.JsonMapper;

/** Raises a customer's balance for each order, with JPA and HikariCP. With --wrong=true it commits the row of the inbox first. */
@SpringBootApplication
public class Accounts {
  record Order(String id, String customer, long cents) {}

  @Entity
  @Table(name = "inbox")
  static class Seen {
    @Id String orderId;
  }

  @Entity
  @Table(name = "accounts")
  static class Account {
    @Id String customer;
    long balance;
  }

  private final EntityManager entities;
  private final TransactionTemplate transaction;
  private final boolean wrong;

  Accounts(EntityManager entities, TransactionTemplate transaction, @Value("${wrong:false}") boolean wrong) {
    this.entities = entities;
    this.transaction = transaction;
    this.wrong = wrong;
  }

  @KafkaListener(topics = "orders", groupId = "billing")
  void bill(String value) {
    var order = JsonMapper.shared().readValue(value, Order.class);
    if (!wrong) {
      transaction.execute(status -> mark(order) && raise(order));
    } else if (transaction.execute(status -> mark(order))) {
      transaction.execute(status -> raise(order));
    }
  }

  private boolean mark(Order order) {
    if (entities.find(Seen.class, order.id()) != null) {
      return false;
    }
    var seen = new Seen();
    seen.orderId = order.id();
    entities.persist(seen);
    return true;
  }

  private boolean raise(Order order) {
    entities.find(Account.class, order.customer(), LockModeType.PESSIMISTIC_WRITE).balance += order.cents();
    return true;
  }

  /** The default handler skips a record after ten attempts without a pause. --patient=false keeps it. */
  @Bean
  @ConditionalOnProperty(name = "patient", matchIfMissing = true)
  static DefaultErrorHandler retryForEver() {
    return new DefaultErrorHandler(new FixedBackOff(500, FixedBackOff.UNLIMITED_ATTEMPTS));
  }

  public static void main(String[] args) {
    SpringApplication.run(Accounts.class, args);
  }
}
