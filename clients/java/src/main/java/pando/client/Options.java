package pando.client;

import io.grpc.ClientInterceptor;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import pando.v1.AclEntry;

/** The options of a session: {@code Options.builder("a:7400,b:7400").build()}. */
public final class Options {
  // The largest message of the API has 4 MiB besides a value of up to 16 MiB.
  private static final int MESSAGE_BYTES_MAX = 24 << 20;
  private static final int WINDOW_BYTES = 4 << 20;
  private static final Pattern SEPARATOR = Pattern.compile("[,\\r\\n]");

  final List<String> endpoints; // without the root
  final String root; // empty: the whole tree
  final String name;
  final Duration sessionTimeout;
  final Duration connectTimeout;
  final Duration operationTimeout;
  final Duration attemptTimeout;
  final long clusterId;
  final List<String> identities;
  final Callable<List<String>> identitiesSource; // gives those and more; null: they never change
  final Security security; // unless it has a source
  final Callable<Security> securitySource; // null: it never changes
  final List<AclEntry> defaultAcl;
  final boolean reopen;
  final boolean orderedEndpoints;
  final Resolver resolver;
  final List<ClientInterceptor> interceptors;

  private Options(Builder builder) {
    endpoints = builder.endpoints.addresses();
    root = builder.endpoints.root();
    name = builder.name;
    sessionTimeout = builder.sessionTimeout;
    connectTimeout = builder.connectTimeout;
    operationTimeout = builder.operationTimeout;
    attemptTimeout = builder.attemptTimeout;
    clusterId = builder.clusterId;
    identities = builder.identities;
    defaultAcl = builder.defaultAcl;
    reopen = builder.reopen;
    orderedEndpoints = builder.orderedEndpoints;
    resolver = builder.resolver;
    interceptors = builder.interceptors;
    Callable<List<String>> more =
        builder.moreIdentities != null ? builder.moreIdentities : builder.profileIdentities;
    identitiesSource = more == null ? null : () -> withIdentities(more.call());
    Tls tls = builder.tls;
    boolean renewable = tls != null && tls.mayChange();
    securitySource = renewable ? () -> tls.current().security() : null;
    security = tls == null || renewable ? Security.PLAINTEXT : tls.security();
  }

  /**
   * Takes endpoints as HOST:PORT, separated by commas. Every address of a name is used. A path
   * after the last, as in {@code a:7400,b:7400/app}, is the root that all paths are relative to.
   */
  public static Builder builder(String endpoints) {
    return builder(List.of(endpoints));
  }

  /** Takes endpoints as HOST:PORT. Every address of a name is used. */
  public static Builder builder(List<String> endpoints) {
    return new Builder(endpoints);
  }

  /**
   * Takes the endpoints, certificates and identities of a profile, as {@code pando add-app} writes
   * it. It is read again as for {@link Tls#fromFiles(Path)} and {@link Builder#identitiesFile}.
   * Each of the builder's options for identities replaces those of the profile. Throws
   * IllegalArgumentException if it cannot be used.
   */
  public static Builder fromProfile(Path file) {
    Profile profile = new Profile(file);
    Builder builder = builder(profile.endpoints);
    builder.profileIdentities = () -> profile.readAgain().identities;
    Tls tls = profile.tls();
    if (tls == null) {
      return builder;
    }
    tls.security(); // checks the certificates and the key
    return builder.tls(Tls.fromCallback(() -> profile.readAgain().tls()));
  }

  private List<String> withIdentities(List<String> more) {
    List<String> all = new ArrayList<>(identities);
    all.addAll(Objects.requireNonNull(more, "it has returned null"));
    return List.copyOf(all);
  }

  /** Throws {@link PandoException.Unavailable} if the endpoint has no usable address. */
  ManagedChannel channel(
      Endpoint endpoint, Security security, Executor executor, ProgramInterceptors own) {
    if (endpoint.problem() != null) {
      throw PandoException.unavailable(endpoint.problem());
    }
    try {
      return channelBuilder(endpoint.address(), security)
          .overrideAuthority(
              security.serverName() != null ? security.serverName() : endpoint.name())
          .intercept(own)
          .executor(executor)
          .build();
    } catch (RuntimeException malformed) {
      throw PandoException.unavailable(String.valueOf(malformed.getMessage()));
    }
  }

  static ManagedChannelBuilder<?> channelBuilder(String endpoint, Security security) {
    // The target is a URI, whose path cannot have these characters of an IPv6 address.
    ManagedChannelBuilder<?> builder =
        Grpc.newChannelBuilder(
            "dns:///" + endpoint.replace("%", "%25").replace("[", "%5B").replace("]", "%5D"),
            security.credentials());
    if (security.serverName() != null) {
      builder.overrideAuthority(security.serverName());
    }
    fixWindow(builder);
    return builder
        .proxyDetector(target -> null)
        .disableRetry()
        .disableServiceConfigLookUp()
        .maxInboundMessageSize(MESSAGE_BYTES_MAX);
  }

  /**
   * Gives flow control a fixed window. To size it, gRPC would follow each response with a ping,
   * which doubles the packets of a caller that makes one call at a time. The transports have no
   * common type for this, and a program may choose any of them.
   */
  private static void fixWindow(ManagedChannelBuilder<?> builder) {
    try {
      builder.getClass().getMethod("flowControlWindow", int.class).invoke(builder, WINDOW_BYTES);
    } catch (ReflectiveOperationException unknown) {
      // This transport keeps its own way.
    }
  }

  /** Builds options. All but the endpoints have defaults. */
  public static final class Builder {
    private final RootedEndpoints endpoints;
    private String name = "";
    private Duration sessionTimeout = Duration.ofSeconds(10);
    private Duration connectTimeout = Duration.ofSeconds(10);
    private Duration operationTimeout = Duration.ofSeconds(10);
    private Duration attemptTimeout = Duration.ofSeconds(1);
    private long clusterId;
    private Tls tls;
    private List<String> identities = List.of();
    private Callable<List<String>> moreIdentities;
    private Callable<List<String>> profileIdentities; // null without a profile, or if overridden
    private List<AclEntry> defaultAcl = List.of();
    private boolean reopen;
    private boolean orderedEndpoints;
    private Resolver resolver = Names::resolveWithSystem;
    private List<ClientInterceptor> interceptors = List.of();

    private Builder(List<String> lists) {
      List<String> items =
          SEPARATOR
              .splitAsStream(String.join(",", lists).replace("\ufeff", ""))
              .map(item -> item.replace('\u00a0', ' ').strip())
              .filter(item -> !item.isEmpty())
              .toList();
      if (items.isEmpty()) {
        throw new IllegalArgumentException("endpoints: at least one HOST:PORT is needed");
      }
      for (String endpoint : items) {
        if (endpoint.chars().anyMatch(Character::isWhitespace)) {
          throw new IllegalArgumentException(
              "endpoints: \"" + endpoint + "\": expected HOST:PORT, separated by commas");
        }
      }
      endpoints = RootedEndpoints.split(items);
    }

    /** What {@code pando session ls} shows for the session, such as "billing on host-7". */
    public Builder name(String name) {
      this.name = name;
      return this;
    }

    /**
     * The ensemble ends the session if it does not hear from the client for this long. Default: 10
     * s.
     */
    public Builder sessionTimeout(Duration timeout) {
      sessionTimeout = positive(timeout);
      return this;
    }

    /** Time for connect to open a session. Default: 10 s. */
    public Builder connectTimeout(Duration timeout) {
      connectTimeout = positive(timeout);
      return this;
    }

    /** The timeout of calls that do not specify one. Default: 10 s. */
    public Builder operationTimeout(Duration timeout) {
      operationTimeout = positive(timeout);
      return this;
    }

    /**
     * A server that does not answer a connection attempt for this long is skipped. After each round
     * in which no server worked and one was too slow, the time doubles. Default: 1 s.
     */
    public Builder attemptTimeout(Duration timeout) {
      attemptTimeout = positive(timeout);
      return this;
    }

    /** The id of the ensemble. Servers of other ensembles are skipped. Default: accept any. */
    public Builder clusterId(long id) {
      clusterId = id;
      return this;
    }

    /** TLS options. Default: plaintext. */
    public Builder tls(Tls tls) {
      this.tls = tls;
      return this;
    }

    /** Credentials, such as {@code digest:user:password}. */
    public Builder identities(String... identities) {
      this.identities = List.of(identities);
      profileIdentities = null;
      return this;
    }

    /**
     * Reads further identities from a file, whenever {@link #identitiesCallback} would call its
     * function, and replaces that option. The file has one SCHEME:CREDENTIAL per line. Blanks
     * around it, empty lines and lines with a leading # are ignored. If the file cannot be used at
     * first, connect throws {@link PandoException.Invalid}. Later, the client logs that and tries
     * again.
     */
    public Builder identitiesFile(Path file) {
      Objects.requireNonNull(file);
      return identitiesCallback(() -> CredentialFiles.identities(file));
    }

    /**
     * Asks a function for further identities: for each connection, and at most once a second after
     * a server has denied a request. If they have changed, the session reconnects with them,
     * without an event. The function runs on a thread of its own, and may block. If it throws or
     * takes longer than the attempt timeout, that attempt fails.
     */
    public Builder identitiesCallback(Callable<List<String>> callback) {
      moreIdentities = Objects.requireNonNull(callback);
      return this;
    }

    /**
     * The ACL of nodes that the session creates without one, as entries for {@link Acls#parse},
     * such as {@code auth::cdrwa}. Default: all permissions for everyone.
     */
    public Builder defaultAcl(String... entries) {
      defaultAcl = Acls.parse(entries);
      return this;
    }

    /**
     * After LOST, opens a new session and uses it for all later calls. Calls in flight, locks,
     * plain watches and ephemeral nodes still end with their session. Default: false.
     */
    public Builder reopen(boolean reopen) {
      this.reopen = reopen;
      return this;
    }

    /**
     * Tries the endpoints in the given order, and stays with a server while it serves. By default,
     * clients spread evenly over the servers.
     */
    public Builder orderedEndpoints(boolean ordered) {
      orderedEndpoints = ordered;
      return this;
    }

    /** Finds the addresses of the endpoints. Default: {@link java.net.InetAddress}. */
    public Builder resolver(Resolver resolver) {
      this.resolver = Objects.requireNonNull(resolver);
      return this;
    }

    /**
     * Interceptors of all rpcs except the heartbeats, the outermost first. Reads and writes of
     * nodes are messages of the stream Pipeline.
     */
    public Builder interceptors(ClientInterceptor... interceptors) {
      this.interceptors = List.of(interceptors);
      return this;
    }

    /** Throws IllegalArgumentException if the certificates or the key cannot be used. */
    public Options build() {
      Options options = new Options(this);
      try {
        channelBuilder(options.endpoints.get(0), options.security); // parses them
      } catch (RuntimeException malformed) {
        throw new IllegalArgumentException(
            "cannot use the endpoints or the TLS options: " + malformed.getMessage(), malformed);
      }
      return options;
    }

    static Duration positive(Duration timeout) {
      if (timeout.isNegative() || timeout.isZero()) {
        throw new IllegalArgumentException("a timeout must be positive");
      }
      return timeout;
    }
  }
}
