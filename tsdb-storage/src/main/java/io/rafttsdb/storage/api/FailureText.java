package io.rafttsdb.storage.api;

import java.net.ConnectException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** An exception in words for people, without the names of Java classes. */
public final class FailureText {

  private FailureText() {}

  public static String of(@Nullable Throwable failure) {
    if (failure == null) {
      return "unknown error";
    }
    String message = failure.getMessage();
    Throwable cause = failure.getCause();
    if (cause != null && cause.toString().equals(message)) {
      return of(cause); // a mere wrapper
    }
    return switch (failure) {
      case FileSystemException file when file.getReason() == null -> message + ": " + kind(file);
      default -> message == null ? kind(failure) : message;
    };
  }

  /** Many exceptions of the JDK say by their class alone what happened. */
  private static String kind(Throwable failure) {
    return switch (failure) {
      case NoSuchFileException _ -> "no such file or directory";
      case AccessDeniedException _ -> "permission denied";
      case FileAlreadyExistsException _ -> "already exists";
      case ConnectException _ -> "it can't be reached";
      default ->
          failure
              .getClass()
              .getSimpleName()
              .replace("Exception", "")
              .replaceAll("(?<=[a-z])(?=[A-Z])", " ")
              .toLowerCase(Locale.ROOT);
    };
  }
}
