package io.github.fencepostmq;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** Reads and writes JSON. A library would conflict with the version that the application under test has. */
final class Json {
  private final String text;
  private int at;

  private Json(String text) {
    this.text = text;
  }

  /** Returns a Map, List, String, Integer, Long, Double, Boolean or null. A whole number that is too large is a BigInteger. */
  static Object parse(String text) {
    var json = new Json(text);
    Object value = json.value();
    if (json.peek() >= 0) {
      throw json.invalid();
    }
    return value;
  }

  static Map<?, ?> object(String text) {
    return (Map<?, ?>) parse(text);
  }

  /** Returns the objects of a list, which may be null. */
  static List<Map<?, ?>> objects(Object list) {
    List<Map<?, ?>> all = new ArrayList<>();
    for (Object element : list == null ? List.of() : (List<?>) list) {
      all.add((Map<?, ?>) element);
    }
    return all;
  }

  private Object value() {
    if (accept('{')) {
      Map<String, Object> object = new LinkedHashMap<>();
      while (more('}', object.isEmpty())) {
        String name = string();
        require(':');
        object.put(name, value());
      }
      return object;
    }
    if (accept('[')) {
      List<Object> list = new ArrayList<>();
      while (more(']', list.isEmpty())) {
        list.add(value());
      }
      return list;
    }
    return peek() == '"' ? string() : word();
  }

  /** Reports whether a list or an object has another element. */
  private boolean more(char end, boolean first) {
    if (accept(end)) {
      return false;
    }
    if (!first) {
      require(',');
    }
    return true;
  }

  private Object word() {
    int start = at;
    while (at < text.length() && ",]} \t\r\n".indexOf(text.charAt(at)) < 0) {
      at++;
    }
    String word = text.substring(start, at);
    try {
      return switch (word) {
        case "null" -> null;
        case "true", "false" -> Boolean.valueOf(word);
        default -> number(word);
      };
    } catch (NumberFormatException e) {
      at = start;
      throw invalid();
    }
  }

  private static Object number(String word) {
    var number = new BigDecimal(word);
    if (word.contains(".") || word.contains("e") || word.contains("E")) {
      return number.doubleValue();
    }
    var whole = number.toBigInteger();
    if (whole.bitLength() < Integer.SIZE) {
      return whole.intValue();
    }
    return whole.bitLength() < Long.SIZE ? (Object) whole.longValue() : whole;
  }

  private String string() {
    require('"');
    var content = new StringBuilder();
    try {
      for (char c; (c = text.charAt(at++)) != '"'; ) {
        if (c != '\\') {
          content.append(c);
        } else if ((c = text.charAt(at++)) == 'u') {
          content.append((char) Integer.parseInt(text, at, at += 4, 16));
        } else {
          content.append("\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(c)));
        }
      }
    } catch (IndexOutOfBoundsException | NumberFormatException e) {
      throw invalid();
    }
    return content.toString();
  }

  /** Returns the next character that is not white space, or -1. */
  private int peek() {
    while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
      at++;
    }
    return at < text.length() ? text.charAt(at) : -1;
  }

  private boolean accept(char c) {
    boolean found = peek() == c;
    at += found ? 1 : 0;
    return found;
  }

  private void require(char c) {
    if (!accept(c)) {
      throw invalid();
    }
  }

  private IllegalArgumentException invalid() {
    return new IllegalArgumentException("invalid JSON at position " + at + ": " + text.substring(0, Math.min(text.length(), 200)));
  }

  static String write(Object value) {
    if (value instanceof Map<?, ?> map) {
      var object = new StringJoiner(",", "{", "}");
      map.forEach((name, field) -> object.add(quote(String.valueOf(name)) + ":" + write(field)));
      return object.toString();
    }
    if (value instanceof List<?> elements) {
      var list = new StringJoiner(",", "[", "]");
      elements.forEach(element -> list.add(write(element)));
      return list.toString();
    }
    if (value instanceof String string) {
      return quote(string);
    }
    if (value == null || value instanceof Boolean || value instanceof Number number && Double.isFinite(number.doubleValue())) {
      return String.valueOf(value);
    }
    throw new IllegalArgumentException(
        "cannot write this " + value.getClass().getName() + " as JSON: want a Map, List, String, Boolean or finite Number");
  }

  private static String quote(String string) {
    var quoted = new StringBuilder("\"");
    for (char c : string.toCharArray()) {
      quoted.append(c < ' ' ? String.format("\\u%04x", (int) c) : c == '"' || c == '\\' ? "\\" + c : c);
    }
    return quoted.append('"').toString();
  }

  /** Returns a key or a value as the HTTP API takes it. Text is UTF-8, and all but bytes and null becomes JSON. */
  static String encode(Object data) {
    if (data instanceof byte[] bytes) {
      return write(Map.of("base64", Base64.getEncoder().encodeToString(bytes)));
    }
    return write(data == null || data instanceof String ? data : write(data));
  }

  /** Returns the bytes of a key or a value in a response. */
  static byte[] decode(Object data) {
    if (data instanceof Map<?, ?> binary) {
      return Base64.getDecoder().decode((String) binary.get("base64"));
    }
    return data == null ? null : ((String) data).getBytes(StandardCharsets.UTF_8);
  }
}
