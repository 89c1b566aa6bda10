package pando

import (
	"context"
	"math/rand/v2"

	pandov1 "pando.test/client/gen/pando/v1"
)

// move ends a link because the session prefers another endpoint.
type move struct{ endpoint endpoint }

func (m move) Error() string { return "the session moves to " + m.endpoint.String() }

// rebalance returns a move once a server that the session prefers serves again. Without that, the
// last server of a rolling restart would stay without clients.
func (l *link) rebalance() error {
	s := l.session
	for {
		if err := sleep(l.ctx, s.timeout+rand.N(s.timeout)); err != nil {
			return err
		}
		for _, better := range s.endpoints.preferred(l.ctx) {
			// A move could cost a call that waits for a lock its place in the queue.
			if s.probe(l.ctx, better) == nil && s.queued.Load() == 0 {
				return move{better}
			}
		}
	}
}

// probe returns nil if a server of the session's ensemble serves at the endpoint.
func (s *core) probe(ctx context.Context, at endpoint) error {
	connection, err := s.options.dial(at)
	if err != nil {
		return err
	}
	defer connection.Close()
	ctx, cancel := context.WithTimeout(s.sign(ctx), s.options.AttemptTimeout)
	defer cancel()
	_, err = pandov1.NewTreeServiceClient(connection).Sync(ctx,
		&pandov1.SyncRequest{Header: &pandov1.RequestHeader{ClusterId: s.header().ClusterId}})
	return err
}
