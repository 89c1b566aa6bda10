package pando

import (
	"context"
	"fmt"
	"time"
)

// tooSlow is the error of a program's function that has not answered within this time.
type tooSlow time.Duration

func (e tooSlow) Error() string { return fmt.Sprintf("no answer within %v", time.Duration(e)) }

// callWithin calls a function of the program, and returns after `limit` at the latest, even if the
// function ignores its context.
func callWithin[T any](ctx context.Context, limit time.Duration,
	call func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, tooSlow(limit))
	defer cancel()
	var answer, none T
	done := make(chan error, 1)
	go func() {
		var err error
		answer, err = call(ctx)
		done <- err
	}()
	select {
	case err := <-done:
		if err == nil || ctx.Err() == nil {
			return answer, err
		}
	case <-ctx.Done():
	}
	return none, context.Cause(ctx)
}
