package io.github.fencepostmq;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * What the broker has at the start of a test. The annotation of a method replaces that of its class, with all its faults and
 * topics. You can also put it on an annotation of your own.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Scenario {
  /** Fault rules, such as {@code disconnect after produce attempt=1 times=all}. */
  String[] faults() default {};

  /** Topics, such as {@code orders:3} for three partitions, or <code>{name: orders, records: 10}</code> to expect ten records. */
  String[] topics() default {};

  /**
   * With {@code at-least-once}, duplicates do not fail. With {@code nothing}, there is no check at the end of the test. The default
   * is {@code exactly-once}, or the flag of the broker.
   */
  String expect() default "";

  /** Whether an excused doubt fails the check, too. Otherwise it is a warning. */
  boolean strict() default false;

  /** Topics that are not judged, such as {@code *-changelog}. */
  String[] ignore() default {};

  /** What makes two records equal: {@code key}, {@code header=NAME} or {@code field=order.id}; for one topic {@code orders:key}. */
  String[] identity() default {};

  /** Group configs, such as {@code share.auto.offset.reset=earliest}; for one group after {@code GROUP:}. */
  String[] groupConfig() default {};
}
