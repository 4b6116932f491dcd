package io.rafttsdb.node.peer;

import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.HttpStatus;
import io.rafttsdb.node.http.Router;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * A route between nodes, declared once as a constant. The server calls {@link #register}, {@link
 * #answer} and {@link #reply}, and the caller {@link #ask}. Immutable.
 *
 * @param <Q> the question
 * @param <A> the answer in a reply with status 200
 * @param template the method, the path, and the parameters and headers of every request
 * @param timeout as that of a {@link PeerRequest}; for a shard's leader, of all attempts together
 */
public record PeerRoute<Q, A>(
    PeerMessage template,
    Access access,
    Duration timeout,
    QuestionFormat<Q> questionFormat,
    AnswerFormat<A> answerFormat) {

  /** The liveness probe of orchestrators, which also tells a node that another is not frozen. */
  public static final PeerRoute<None, String> HEALTHY =
      of("GET", "/-/healthy", Access.ANYONE, Duration.ofSeconds(3));

  /** The question of a route that has none. */
  public enum None {
    NONE
  }

  @FunctionalInterface
  public interface Handler<Q, E extends Exception> {
    HttpReply handle(Q question) throws E, InterruptedException;
  }

  /** A route without a question, whose answer is text. */
  public static PeerRoute<None, String> of(
      String method, String path, Access access, Duration timeout) {
    QuestionFormat<None> none = new QuestionFormat<>((message, _) -> message, _ -> None.NONE);
    return new PeerRoute<>(PeerMessage.of(method, path), access, timeout, none, AnswerFormat.TEXT);
  }

  public <T> PeerRoute<T, A> asks(QuestionFormat<T> format) {
    return new PeerRoute<>(template, access, timeout, format, answerFormat);
  }

  /** See {@link QuestionFormat} for the two functions. */
  public <T> PeerRoute<T, A> asks(
      BiFunction<PeerMessage, T, PeerMessage> writer, Function<HttpRequest, T> reader) {
    return asks(new QuestionFormat<>(writer, reader));
  }

  public <T> PeerRoute<Q, T> answers(AnswerFormat<T> format) {
    return new PeerRoute<>(template, access, timeout, questionFormat, format);
  }

  public PeerRoute<Q, A> with(String parameter, Object value) {
    return new PeerRoute<>(
        template.with(parameter, value), access, timeout, questionFormat, answerFormat);
  }

  public PeerRoute<Q, A> withHeader(String name, String value) {
    return new PeerRoute<>(
        template.withHeader(name, value), access, timeout, questionFormat, answerFormat);
  }

  /** Release 0.4.0 answers some routes in JSON only if it is asked to. */
  public PeerRoute<Q, A> acceptingJson() {
    return withHeader("Accept", HttpReply.JSON);
  }

  public PeerRoute<Q, A> withTimeout(Duration other) {
    return new PeerRoute<>(template, access, other, questionFormat, answerFormat);
  }

  public String path() {
    return template.path();
  }

  public void register(Router.Builder router, Router.Handler handler) {
    router.add(template.method(), path(), access, handler);
  }

  /** Gives the request's question to the handler, or replies 400 if it can't be read. */
  public <E extends Exception> HttpReply answer(HttpRequest request, Handler<Q, E> handler)
      throws E, InterruptedException {
    Q question;
    try {
      question = questionFormat.reader().apply(request);
    } catch (IllegalArgumentException e) {
      return HttpReply.text(HttpStatus.BAD_REQUEST, String.valueOf(e.getMessage()));
    }
    return handler.handle(question);
  }

  public HttpReply reply(A answer) {
    return answerFormat.writer().apply(answer);
  }

  /** Throws unless the node replies with 200 and an answer that can be read. */
  public A ask(PeerTransport transport, PeerAddress node, Q question)
      throws IOException, InterruptedException {
    return read(send(transport, node, question));
  }

  /** Like {@link #ask}, for a caller that needs the reply's status or headers. */
  public PeerReply send(PeerTransport transport, PeerAddress node, Q question)
      throws IOException, InterruptedException {
    PeerRequest request = request(node, question);
    int bytesMax = answerFormat.streamedBytesMax();
    return bytesMax == 0 ? transport.call(request) : transport.stream(request).whole(bytesMax);
  }

  /** Throws unless the reply has status 200 and an answer that can be read. */
  public A read(PeerReply reply) throws IOException {
    if (reply.status() != HttpStatus.OK) {
      throw new IOException(reply.status() + ": " + reply.text());
    }
    return answerFormat.reader().read(reply.body());
  }

  /** For a caller that must not block, or that downloads a file. */
  public PeerRequest request(PeerAddress node, Q question) {
    return message(question).to(node, timeout, PeerRequest.Watch.NONE);
  }

  public PeerMessage message(Q question) {
    return questionFormat.writer().apply(template, question);
  }
}
