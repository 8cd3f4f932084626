package io.github.fencepostmq;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Properties;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertyResolver;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.support.PropertiesLoaderUtils;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.MergedContextConfiguration;

/** The broker that a test class asks for. Spring shares a context between the classes for which this is equal. */
record AnnotatedBroker(EmbeddedKafka annotation, boolean keepsAcks) implements ContextCustomizer {
  static AnnotatedBroker of(Class<?> tests, EmbeddedKafka annotation) {
    return new AnnotatedBroker(annotation, DroppedAcks.isOn() && DroppedAcks.isExempt(tests));
  }

  EmbeddedKafkaKraftBroker start(PropertyResolver resolver) {
    String[] topics = Arrays.stream(annotation.topics()).map(resolver::resolvePlaceholders).toArray(String[]::new);
    var broker = new EmbeddedKafkaKraftBroker(annotation.count(), annotation.partitions(), topics).adminTimeout(annotation.adminTimeout());
    if (!Arrays.equals(annotation.ports(), new int[] {0})) {
      broker.kafkaPorts(annotation.ports());
    }
    if (!annotation.bootstrapServersProperty().isBlank()) {
      broker.brokerListProperty(resolver.resolvePlaceholders(annotation.bootstrapServersProperty()));
    }
    try {
      readProperties(resolver).forEach((name, value) -> broker.brokerProperty((String) name, value));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read brokerPropertiesLocation: " + e.getMessage(), e);
    }
    broker.start(keepsAcks);
    return broker;
  }

  private Properties readProperties(PropertyResolver resolver) throws IOException {
    var all = new Properties();
    if (!annotation.brokerPropertiesLocation().isBlank()) {
      String location = resolver.resolvePlaceholders(annotation.brokerPropertiesLocation());
      PropertiesLoaderUtils.fillProperties(all, new DefaultResourceLoader().getResource(location));
      all.replaceAll((_, value) -> resolver.resolvePlaceholders((String) value));
    }
    for (String line : annotation.brokerProperties()) {
      all.load(new StringReader(resolver.resolvePlaceholders(line)));
    }
    return all;
  }

  @Override
  public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
    EmbeddedKafkaKraftBroker broker = start(context.getEnvironment());
    var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
    beans.registerSingleton(EmbeddedKafkaBroker.BEAN_NAME, broker);
    beans.registerDisposableBean(EmbeddedKafkaBroker.BEAN_NAME, broker); // as the first bean, it ends after all clients

    // A cached context has to keep its address when a later broker changes the system properties.
    var address = new MapPropertySource("fencepost", broker.addressProperties());
    MutablePropertySources sources = context.getEnvironment().getPropertySources();
    if (sources.contains(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME)) {
      sources.addBefore(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME, address);
    } else {
      sources.addFirst(address);
    }
  }
}
