package io.github.fencepostmq;

import java.util.List;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Gives the context of a test with {@link EmbeddedKafka} its broker. Spring also loads this class in a project without spring-kafka-test. */
final class SpringContexts implements ContextCustomizerFactory {
  @Override
  public ContextCustomizer createContextCustomizer(Class<?> tests, List<ContextConfigurationAttributes> attributes) {
    EmbeddedKafka annotation = TestContextAnnotationUtils.findMergedAnnotation(tests, EmbeddedKafka.class);
    return annotation == null ? null : AnnotatedBroker.of(tests, annotation);
  }
}
