package io.rafttsdb.raft;

import java.lang.reflect.Field;
import java.util.Objects;

/** Reaches private fields of Ratis, for the workarounds in docs/ratis.md. */
final class RatisFields {
  private RatisFields() {}

  static Object get(Object owner, String name) {
    try {
      return Objects.requireNonNull(field(owner, name).get(owner));
    } catch (ReflectiveOperationException e) {
      throw missing(name, e);
    }
  }

  static void set(Object owner, String name, Object value) {
    try {
      field(owner, name).set(owner, value);
    } catch (ReflectiveOperationException e) {
      throw missing(name, e);
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  private static LinkageError missing(String name, ReflectiveOperationException cause) {
    return new LinkageError("this version of Ratis has no field " + name, cause);
  }
}
