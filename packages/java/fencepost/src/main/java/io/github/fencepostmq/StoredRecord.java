package io.github.fencepostmq;

import java.nio.charset.StandardCharsets;
import java.util.Map;

/** A record of a topic. Its key, its value and its headers may be null. */
public final class StoredRecord {
  private final Map<?, ?> fields;

  StoredRecord(Map<?, ?> fields) {
    this.fields = fields;
  }

  /** Returns the key as text. */
  public String key() {
    return text(keyBytes());
  }

  /** Returns the key. */
  public byte[] keyBytes() {
    return Json.decode(fields.get("key"));
  }

  /** Returns the value as text. */
  public String value() {
    return text(valueBytes());
  }

  /** Returns the value. */
  public byte[] valueBytes() {
    return Json.decode(fields.get("value"));
  }

  /** Returns the value, parsed as JSON: a Map, List, String, Integer, Long, BigInteger, Double, Boolean or null. */
  public Object json() {
    String value = value();
    return value == null ? null : Json.parse(value);
  }

  /** Returns the last header with this name as text. */
  public String header(String name) {
    return text(headerBytes(name));
  }

  /** Returns the last header with this name. */
  public byte[] headerBytes(String name) {
    Object last = null;
    for (Map<?, ?> header : Json.objects(fields.get("headers"))) {
      last = name.equals(header.get("key")) ? header.get("value") : last;
    }
    return Json.decode(last);
  }

  /** Returns the partition. */
  public int partition() {
    return ((Number) fields.get("partition")).intValue();
  }

  /** Returns the offset. */
  public long offset() {
    return ((Number) fields.get("offset")).longValue();
  }

  @Override
  public String toString() {
    return Json.write(fields);
  }

  private static String text(byte[] bytes) {
    return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
  }
}
