package io.rafttsdb.node.read;

import io.rafttsdb.node.api.ApiError;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/** A question to one shard. It runs on a thread of its own if started, else when it is taken. */
final class ShardCall<T> {

  final ShardSource source;
  final Question<T> question;
  private @Nullable Thread thread;
  private @Nullable FutureTask<ShardAnswer<T>> untaken;

  ShardCall(ShardSource source, Question<T> question) {
    this.source = source;
    this.question = question;
  }

  void start() {
    untaken = new FutureTask<>(() -> source.ask(question));
    thread = Thread.ofVirtual().name("read-shard-" + source.shard()).start(untaken);
  }

  /** Waits for the answer, which the caller must close. Call it at most once. */
  ShardAnswer<T> take() throws ShardSource.Retired, ApiError, InterruptedException {
    if (untaken == null) {
      return source.ask(question);
    }
    try {
      ShardAnswer<T> answer = untaken.get();
      untaken = null;
      return answer;
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case ShardSource.Retired retired -> throw retired;
        case ApiError refused -> throw refused;
        case RuntimeException failure -> throw failure;
        case Error failure -> throw failure;
        case null, default ->
            throw new IllegalStateException("reading shard " + source.shard() + " failed", e);
      }
    }
  }

  void cancel() {
    if (thread != null && untaken != null) {
      thread.interrupt();
    }
  }

  /** Closes an answer that nobody took. Waits for the thread, which uses the read's budget. */
  void discard() {
    if (thread == null || untaken == null) {
      return;
    }
    boolean isInterrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        isInterrupted = true;
      }
    }
    if (untaken.state() == Future.State.SUCCESS) {
      untaken.resultNow().close();
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
