package io.github.fencepostmq;

import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Runs the broker of {@link EmbeddedKafka} for a test class without a Spring context. It has the name of the class that it replaces. */
public final class EmbeddedKafkaCondition
    implements ExecutionCondition, TestInstancePreConstructCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback, ParameterResolver {
  private static final ExtensionContext.Namespace BROKERS = ExtensionContext.Namespace.create(EmbeddedKafkaCondition.class);
  private static final ThreadLocal<EmbeddedKafkaKraftBroker> CURRENT = new ThreadLocal<>();

  /** JUnit calls this. */
  public EmbeddedKafkaCondition() {}

  /** Returns the broker of the test class that runs in this thread, or null if that has a Spring context. */
  public static EmbeddedKafkaKraftBroker getBroker() {
    return CURRENT.get();
  }

  /** Starts the broker here, because no later callback comes before the static fields of the class are set. */
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    SuiteEnd.judgeAfterAllTests(context);
    if (context.getElement().orElse(null) instanceof Class<?> tests && !hasSpringContext(context)) {
      EmbeddedKafka annotation = AnnotatedElementUtils.findMergedAnnotation(tests, EmbeddedKafka.class);
      if (annotation != null) { // else it is a nested class, which finds the broker in the store of its parent
        context.getStore(BROKERS).put(Running.class, new Running(AnnotatedBroker.of(tests, annotation).start(new StandardEnvironment()), context));
      }
    }
    enter(context);
    return ConditionEvaluationResult.enabled("@EmbeddedKafka disables no test");
  }

  private static boolean hasSpringContext(ExtensionContext context) {
    boolean isOwn = AnnotationSupport.findRepeatableAnnotations(context.getElement(), ExtendWith.class).stream()
        .flatMap(extensions -> Arrays.stream(extensions.value()))
        .anyMatch(SpringExtension.class::isAssignableFrom);
    return isOwn || context.getParent().filter(EmbeddedKafkaCondition::hasSpringContext).isPresent();
  }

  private static Optional<EmbeddedKafkaKraftBroker> brokerOf(ExtensionContext context) {
    return Optional.ofNullable(context.getStore(BROKERS).get(Running.class, Running.class)).map(Running::broker);
  }

  /** Makes the broker of a class or a test the current one. */
  private static void enter(ExtensionContext context) {
    Optional<EmbeddedKafkaKraftBroker> broker = brokerOf(context);
    CURRENT.set(broker.orElse(null));
    broker.ifPresent(EmbeddedKafkaKraftBroker::publishAddress);
  }

  @Override
  public void preConstructTestInstance(TestInstanceFactoryContext factory, ExtensionContext context) {
    enter(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    brokerOf(context).ifPresent(broker -> broker.beforeTest(context.getRequiredTestClass(), context.getRequiredTestMethod()));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    brokerOf(context).flatMap(EmbeddedKafkaKraftBroker::droppedAcks).ifPresent(acks -> acks.afterTest(context.getExecutionException().isPresent()));
  }

  @Override
  public void afterAll(ExtensionContext context) {
    brokerOf(context).flatMap(EmbeddedKafkaKraftBroker::droppedAcks).ifPresent(DroppedAcks::afterClass);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return (type == EmbeddedKafkaBroker.class || type == EmbeddedKafkaKraftBroker.class) && brokerOf(context).isPresent();
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return brokerOf(context).orElseThrow();
  }

  /** JUnit closes this after the class, also if another condition has disabled it. */
  @SuppressWarnings("deprecation") // JUnit before 5.13 closes only a CloseableResource
  private record Running(EmbeddedKafkaKraftBroker broker, ExtensionContext owner) implements AutoCloseable, ExtensionContext.Store.CloseableResource {
    @Override
    public void close() {
      owner.getParent().ifPresent(EmbeddedKafkaCondition::enter);
      broker.destroy();
    }
  }
}
