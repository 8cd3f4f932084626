package shop;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnNotWebApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.backoff.FixedBackOff;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.json.JsonMapper;

/**
 * A shop with the tables of integration/service/api.sql. It is the API, or with --spring.main.web-application-type=none the worker.
 * With --wrong=true the API commits, and then sends its event. Otherwise it has an outbox.
 */
@SpringBootApplication
@EnableScheduling
public class Shop {
  record Order(String ref, int cents) {}

  @RestController
  @ConditionalOnWebApplication
  static class Api {
    private final JdbcTemplate db;
    private final TransactionTemplate transaction;
    private final KafkaTemplate<String, String> kafka;
    private final boolean wrong;

    Api(JdbcTemplate db, TransactionTemplate transaction, KafkaTemplate<String, String> kafka, @Value("${wrong:false}") boolean wrong) {
      this.db = db;
      this.transaction = transaction;
      this.kafka = kafka;
      this.wrong = wrong;
    }

    @PostMapping("/orders")
    @ResponseStatus(HttpStatus.CREATED)
    Order create(@RequestBody Order order) {
      var event = JsonMapper.shared().writeValueAsString(order);
      transaction.executeWithoutResult(status -> {
        db.update("insert into orders (ref, cents) values (?, ?)", order.ref(), order.cents());
        if (!wrong) {
          db.update("insert into outbox (topic, key, value) values ('orders', ?, ?)", order.ref(), event);
        }
      });
      if (wrong) {
        kafka.send("orders", order.ref(), event).join();
      }
      return order;
    }

    /** Spring logs an exception, and calls this again. */
    @Scheduled(fixedDelay = 100)
    void relay() {
      if (wrong) {
        return;
      }
      for (var row : db.queryForList("select * from outbox order by id")) {
        kafka.send((String) row.get("topic"), (String) row.get("key"), (String) row.get("value")).join();
        db.update("delete from outbox where id = ?", row.get("id"));
      }
    }
  }

  @Component
  @ConditionalOnNotWebApplication
  static class Worker {
    private final JdbcTemplate db;

    Worker(JdbcTemplate db) {
      this.db = db;
    }

    /** One statement writes both rows, and neither for an order that the inbox has. */
    @KafkaListener(topics = "orders", groupId = "billing", properties = "auto.offset.reset=earliest")
    void book(String event) {
      var order = JsonMapper.shared().readValue(event, Order.class);
      db.update("""
          with seen as (insert into inbox (order_id) values (?) on conflict do nothing returning order_id)
          insert into ledger (order_id, cents) select order_id, ? from seen""", order.ref(), order.cents());
    }
  }

  /** The default handler skips a record after ten attempts without a pause. */
  @Bean
  DefaultErrorHandler retryForEver() {
    return new DefaultErrorHandler(new FixedBackOff(100, FixedBackOff.UNLIMITED_ATTEMPTS));
  }

  public static void main(String[] args) {
    SpringApplication.run(Shop.class, args);
  }
}
