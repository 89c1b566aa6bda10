package pando.client;

import io.grpc.Channel;
import java.time.Duration;
import java.util.function.Consumer;
import pando.v1.KeepAliveRequest;
import pando.v1.KeepAliveResponse;
import pando.v1.ResponseHeader;
import pando.v1.SessionServiceGrpc;

/**
 * Keeps the session alive on one server, and reports when that fails. Used by the session's thread
 * only.
 */
final class Beat {
  // A KeepAlive is sent every third of the session's timeout. A server that does not answer within
  // another sixth is abandoned, which leaves half of the timeout to find the next one.
  private static final int BEATS_PER_TIMEOUT = 3;
  private static final int PATIENCES_PER_TIMEOUT = 6;
  // A server that knows no leader is asked again after the pause, and abandoned after the maximum.
  private static final Duration NO_LEADER_PAUSE = Duration.ofMillis(200);
  private static final Duration NO_LEADER_MAX = Duration.ofSeconds(1);

  private final Channel channel;
  private final Lease lease;
  private final Loop loop;
  private final Consumer<ResponseHeader> renewed;
  private final Consumer<PandoException> fail;
  private Stream<KeepAliveRequest, KeepAliveResponse> stream;
  private Loop.Timer next; // for the next message, or the time limit of an answer
  private long sentAt;
  private Long leaderLostAt;

  Beat(
      Channel channel,
      Lease lease,
      Loop loop,
      Consumer<ResponseHeader> renewed,
      Consumer<PandoException> fail) {
    this.channel = channel;
    this.lease = lease;
    this.loop = loop;
    this.renewed = renewed;
    this.fail = fail;
    open();
  }

  void cancel() {
    next.cancel();
    stream.cancel();
  }

  private void open() {
    stream =
        new Stream<>(channel, SessionServiceGrpc.getKeepAliveMethod(), this::answered, this::ended);
    send();
  }

  private void ended(PandoException why) {
    // Behind a proxy, this stream can reach another server than the Pipeline, which has not heard
    // of
    // the session yet, or ends the stream when it hears of the attachment. If the session has
    // really moved, the Pipeline ends too.
    if (why.reason().equals("BEHIND") || why.reason().equals("SESSION_MOVED")) {
      next.cancel();
      next = loop.schedule(Link.REOPEN_PAUSE, this::open);
    } else {
      fail.accept(why);
    }
  }

  private void send() {
    sentAt = System.nanoTime();
    stream.send(KeepAliveRequest.newBuilder().setHeader(lease.header()).build());
    next =
        loop.schedule(
            lease.timeout().dividedBy(PATIENCES_PER_TIMEOUT),
            () -> fail.accept(PandoException.unavailable("the server does not answer")));
  }

  private void answered(KeepAliveResponse response) {
    next.cancel();
    lease.heard(response.getHeader());
    switch (response.getState()) {
      case SESSION_STATE_OK -> {
        leaderLostAt = null;
        lease.renew(sentAt, Duration.ofMillis(response.getTimeLeftMs()));
        next = loop.schedule(lease.timeout().dividedBy(BEATS_PER_TIMEOUT), this::send);
        renewed.accept(response.getHeader());
      }
      case SESSION_STATE_EXPIRED -> fail.accept(PandoException.lost("the session is over"));
      default -> {
        leaderLostAt = leaderLostAt == null ? sentAt : leaderLostAt;
        if (System.nanoTime() - leaderLostAt > NO_LEADER_MAX.toNanos()) {
          fail.accept(PandoException.unavailable("the server knows no leader"));
        } else {
          next = loop.schedule(NO_LEADER_PAUSE, this::send);
        }
      }
    }
  }
}
