package pando.client;

import java.util.List;

/** What a client shows on one connection. Not a record, whose text would have the passwords. */
final class Credentials {
  final Security security;
  final List<String> identities;

  Credentials(Security security, List<String> identities) {
    this.security = security;
    this.identities = identities;
  }
}
