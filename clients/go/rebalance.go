package pando

import (
	"context"
	"math/rand/v2"
	"time"

	pandov1 "pando.test/client/gen/pando/v1"
)

// move is the error that ends a working link in order to reconnect to another endpoint or with
// other identities. It carries the credentials, so that the session does not wait for a callback
// while it has no server.
type move struct {
	endpoint    endpoint
	credentials credentials
	purpose     string
}

func (m move) Error() string { return "the session reconnects " + m.purpose }

// rebalance returns a move once a server that the session prefers serves again. Without that, the
// last server of a rolling restart would stay without clients.
func (l *link) rebalance() error {
	s := l.session
	for {
		if err := sleep(l.ctx, s.timeout+rand.N(s.timeout)); err != nil {
			return err
		}
		for _, better := range s.endpoints.preferred(l.ctx) {
			current, err := s.options.credentials(l.ctx, s.timeout)
			// No move is made while a call waits for a lock, because every such call would have to
			// be repeated.
			if err == nil && s.probe(l.ctx, better, current, s.options.AttemptTimeout) == nil &&
				s.queued.Load() == 0 {
				return move{better, current, "to the server that it prefers"}
			}
		}
	}
}

// probe returns nil if a server of the session's ensemble serves these credentials at the endpoint.
func (s *core) probe(ctx context.Context, at endpoint, with credentials,
	limit time.Duration) error {
	connection, err := s.options.dial(at, with.tls)
	if err != nil {
		return err
	}
	defer connection.Close()
	ctx, cancel := context.WithTimeout(s.sign(ctx, with), limit)
	defer cancel()
	_, err = pandov1.NewTreeServiceClient(connection).Sync(ctx,
		&pandov1.SyncRequest{Header: &pandov1.RequestHeader{ClusterId: s.header().ClusterId}})
	return err
}
