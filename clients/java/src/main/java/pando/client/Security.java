package pando.client;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import java.security.cert.X509Certificate;
import java.time.Instant;

/**
 * How one connection is secured.
 *
 * @param serverName the name that the server's certificate must have, or null for the endpoint's
 * @param certificate the client's own certificate, or null if it shows none
 */
record Security(ChannelCredentials credentials, String serverName, X509Certificate certificate) {
  static final Security PLAINTEXT = new Security(InsecureChannelCredentials.create(), null, null);

  /**
   * Adds to the error of a connection that the client's certificate is not valid now, if that is
   * so. A server that refuses a certificate may close the connection without a reason.
   */
  PandoException explain(PandoException why) {
    if (certificate == null || !(why instanceof PandoException.Unavailable || why.isDenial())) {
      return why;
    }
    Instant now = Instant.now();
    Instant from = certificate.getNotBefore().toInstant();
    Instant until = certificate.getNotAfter().toInstant();
    if (now.isAfter(until)) {
      return why.prefixed("the client certificate has expired on " + until);
    }
    return now.isBefore(from)
        ? why.prefixed("the client certificate is not valid before " + from)
        : why;
  }
}
