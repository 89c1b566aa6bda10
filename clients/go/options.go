package pando

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"strings"
	"time"
	"unicode"

	"google.golang.org/grpc"
	grpccredentials "google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	pandov1 "pando.test/client/gen/pando/v1"
)

// More than any message of the API, which has at most 4 MiB besides a value of up to 16 MiB.
const messageBytesMax = 24 << 20

// Flow control has fixed windows. To size them itself, gRPC would follow each response with a ping,
// which doubles the packets of a caller that makes one call at a time.
const (
	streamWindowBytes     = 4 << 20
	connectionWindowBytes = 16 << 20
)

// Options configure a session. Only Endpoints are required.
type Options struct {
	// Client addresses of the servers, as HOST:PORT. Every address of a name is used.
	// Each may also be a list with commas. A path after the last, as in "a:7400,b:7400/app", is the
	// session's root: all its paths are relative to that node.
	Endpoints []string
	// The ensemble ends a session that it has not heard from for this long. Default: 10 s.
	SessionTimeout time.Duration
	// Time for Connect to open a session. Default: 10 s.
	ConnectTimeout time.Duration
	// Timeout of calls whose context has no deadline. Default: 10 s.
	OperationTimeout time.Duration
	// Time for a server to answer a connection attempt before the next one is tried. It doubles after
	// each round of failed attempts in which one has timed out, until one succeeds. Default: 1 s.
	AttemptTimeout time.Duration
	// Id of the ensemble to connect to. Default: that of the first server that answers.
	ClusterID uint64
	// Default: no TLS. See TLSFromPEM, and GetTLS for certificates that are renewed.
	TLS *tls.Config
	// Credentials as SCHEME:CREDENTIAL, such as "digest:user:password".
	Identities []string
	// ACL of the nodes that the session creates without one, as entries for ParseACL, such as
	// "auth::cdrwa". Default: all permissions for everyone.
	DefaultACL []string
	// What `pando session ls` shows for the session, such as "billing on host-7".
	Name string
	// After Lost, open a new session and use it for all later calls. Calls in flight, locks, plain
	// watches and ephemeral nodes still end with their session.
	Reopen bool
	// Try the endpoints in the given order, and stay with a server while it serves. By default,
	// clients spread evenly over the servers.
	OrderedEndpoints bool
	// Returns the addresses of an endpoint HOST:PORT, as IP:PORT. Default: the system's resolver.
	Resolver func(ctx context.Context, endpoint string) ([]string, error)
	// Gets the session's events: Suspended and Lost as warnings, the others at the debug level.
	// Default: slog.Default().
	Logger *slog.Logger
	// Interceptors of all rpcs except the heartbeats, the outermost first. Reads and writes of nodes
	// are messages of the stream Pipeline.
	UnaryInterceptors  []grpc.UnaryClientInterceptor
	StreamInterceptors []grpc.StreamClientInterceptor
	// Returns the TLS configuration for each new connection, in place of TLS. See TLSFromFiles. It
	// may block, and be called concurrently. If it fails, or takes longer than an attempt may, the
	// attempt has failed.
	GetTLS func(ctx context.Context) (*tls.Config, error)
	// Returns credentials to send besides Identities. See IdentitiesFromFile. It is called like
	// GetTLS, and also after PermissionDenied or Unauthenticated, at most once a second. If they have
	// changed then, the session reconnects with them, without an event.
	GetIdentities func(ctx context.Context) ([]string, error)
}

func splitEndpoints(lists []string) ([]string, error) {
	text := strings.ReplaceAll(strings.Join(lists, ","), "\ufeff", "")
	var endpoints []string
	separates := func(r rune) bool { return r == ',' || r == '\n' || r == '\r' }
	for item := range strings.FieldsFuncSeq(text, separates) {
		item = strings.TrimSpace(item)
		if strings.ContainsFunc(item, unicode.IsSpace) {
			return nil, fmt.Errorf("pando: %q: expected HOST:PORT, separated by commas", item)
		}
		if item != "" {
			endpoints = append(endpoints, item)
		}
	}
	if len(endpoints) == 0 {
		return nil, errors.New("pando: at least one endpoint is needed, as HOST:PORT")
	}
	return endpoints, nil
}

func (o Options) complete() (Options, error) {
	var err error
	if o.Endpoints, err = splitEndpoints(o.Endpoints); err != nil {
		return o, err
	}
	if o.TLS != nil && o.GetTLS != nil {
		return o, errors.New("pando: only one of the options TLS and GetTLS can be set")
	}
	for _, timeout := range []struct {
		value     *time.Duration
		otherwise time.Duration
	}{
		{&o.SessionTimeout, 10 * time.Second},
		{&o.ConnectTimeout, 10 * time.Second},
		{&o.OperationTimeout, 10 * time.Second},
		{&o.AttemptTimeout, time.Second},
	} {
		if *timeout.value < 0 {
			return o, errors.New("pando: a timeout is negative")
		}
		if *timeout.value == 0 {
			*timeout.value = timeout.otherwise
		}
	}
	return o, nil
}

// exceptHeartbeats keeps an interceptor, which may block, away from KeepAlive.
func exceptHeartbeats(intercept grpc.StreamClientInterceptor) grpc.StreamClientInterceptor {
	return func(ctx context.Context, stream *grpc.StreamDesc, on *grpc.ClientConn, method string,
		next grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
		if method == pandov1.SessionService_KeepAlive_FullMethodName {
			return next(ctx, stream, on, method, options...)
		}
		return intercept(ctx, stream, on, method, next, options...)
	}
}

// dial connects to an endpoint's address. TLS checks the certificate against its name. The
// interceptors `inner` run between the program's and the network.
func (o Options) dial(to endpoint, config *tls.Config, inner ...grpc.StreamClientInterceptor) (
	*grpc.ClientConn, error) {
	if to.problem != "" {
		return nil, errors.New(to.problem)
	}
	var streams []grpc.StreamClientInterceptor
	for _, intercept := range o.StreamInterceptors {
		streams = append(streams, exceptHeartbeats(intercept))
	}
	transport := insecure.NewCredentials()
	if config != nil {
		transport = grpccredentials.NewTLS(config)
	}
	return grpc.NewClient("passthrough:///"+url.PathEscape(to.name),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", to.address)
		}),
		grpc.WithChainUnaryInterceptor(o.UnaryInterceptors...),
		grpc.WithChainStreamInterceptor(append(streams, inner...)...),
		grpc.WithTransportCredentials(transport),
		grpc.WithNoProxy(),
		grpc.WithDisableRetry(),
		grpc.WithDisableServiceConfig(),
		grpc.WithIdleTimeout(0),
		grpc.WithStaticStreamWindowSize(streamWindowBytes),
		grpc.WithStaticConnWindowSize(connectionWindowBytes),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(messageBytesMax)))
}
