package io.github.fencepostmq;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;

/** Lets a test's consumer join its group, and puts it at the start or the end of its partitions. */
final class Subscription implements ConsumerRebalanceListener {
  private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(1);

  /** It is null until the group has assigned partitions, which may be none. */
  private Collection<TopicPartition> assigned;

  private Subscription() {}

  static void begin(Consumer<?, ?> consumer, List<String> topics, boolean atEnd) {
    var subscription = new Subscription();
    consumer.subscribe(topics, subscription);
    for (Instant deadline = Instant.now().plus(JOIN_TIMEOUT); subscription.assigned == null; ) {
      if (Instant.now().isAfter(deadline)) {
        throw new IllegalStateException("the consumer has got no partitions of " + topics + " within a minute");
      }
      consumer.poll(Duration.ofMillis(10));
    }
    if (atEnd) {
      consumer.seekToEnd(subscription.assigned);
      subscription.assigned.forEach(consumer::position); // or the end would be that of the next poll
    } else {
      consumer.seekToBeginning(subscription.assigned);
    }
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    assigned = List.copyOf(partitions);
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
}
