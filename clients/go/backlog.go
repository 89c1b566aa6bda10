package pando

import (
	"fmt"
	"slices"
	"sync"

	pandov1 "pando.test/client/gen/pando/v1"
)

const (
	// Operations in flight. The servers keep 1,024 responses per session for retries.
	unansweredMax = 1000
	// Limit of a message with more than one operation.
	batchBytesMax = 1 << 20
	// Limit of an operation. No server accepts a message above 34 MiB; the difference is for the
	// message's header. A server with a lower limit refuses the operation, and keeps the Pipeline.
	operationBytesMax = 34<<20 - 1024
	// Limit of any other request. Every server accepts a message of 4 MiB.
	requestBytesMax = 4<<20 - 1024
	// Messages in flight. While there are this many, operations wait and are batched. gRPC itself
	// accepts any number of messages.
	messagesMax = 4
	// Operations in a message. If one message could take all that may be in flight, the client and
	// the server would take turns instead of working at the same time.
	batchMax = unansweredMax / messagesMax
)

// backlog holds the unanswered operations of a session, in the order of their request ids.
//
//	add ──► waiting ──take──► unanswered ──answer──► done
//	           ▲                  │    └───answer──► postponed (a temporary error)
//	           └──────rewind──────┴──────────────────────┘
//
// rewind follows when the Pipeline has ended. On the next one, the operations are sent again in the
// same order, before any new ones.
type backlog struct {
	wake chan struct{} // signalled when take may return something

	mutex         sync.Mutex
	waiting       []*operation
	unanswered    []*operation
	postponed     []*operation
	messageEnds   []int64 // last request id of each message that is not completely answered
	lastRequestID int64
	end           *Error // set when the session has ended; every later operation fails with it
}

func newBacklog() *backlog { return &backlog{wake: make(chan struct{}, 1)} }

func (b *backlog) add(o *operation) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.end != nil {
		finish(o, nil, b.end.of(o))
		return
	}
	b.lastRequestID++
	o.id = b.lastRequestID
	b.waiting = append(b.waiting, o)
	b.signal()
}

// take returns the operations of the next message, and the lowest request id that is unanswered. It
// returns none if nothing waits or too much is in flight. All have the same consistency, because a
// message has only one.
func (b *backlog) take() ([]*operation, int64) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	// A message without the postponed operations would tell the servers that they are not needed
	// any more. They would be refused later.
	if len(b.messageEnds) >= messagesMax || len(b.postponed) > 0 {
		return nil, 0
	}
	var taken []*operation
	size := 0
	for len(b.waiting) > 0 && len(b.unanswered) < unansweredMax && len(taken) < batchMax {
		o := b.waiting[0]
		if !o.ended { // otherwise its caller has abandoned it
			size += len(o.encoded)
			if len(taken) > 0 && (size > batchBytesMax || o.consistency != taken[0].consistency) {
				break
			}
			o.sent = true
			b.unanswered = append(b.unanswered, o)
			taken = append(taken, o)
		}
		b.waiting = b.waiting[1:]
	}
	if len(taken) == 0 {
		return nil, 0
	}
	b.messageEnds = append(b.messageEnds, taken[len(taken)-1].id)
	return taken, b.unanswered[0].id
}

// noteHeld makes room for more messages when a response has arrived that has to wait for events.
func (b *backlog) noteHeld(response *pandov1.PipelineResponse) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.endMessages(response.Results[len(response.Results)-1].RequestId)
	b.signal()
}

func (b *backlog) endMessages(answeredID int64) {
	for len(b.messageEnds) > 0 && b.messageEnds[0] <= answeredID {
		b.messageEnds = b.messageEnds[1:]
	}
}

// answer passes the results of a message to their callers. Operations with a temporary error are
// postponed; then answer returns the last such error, and the link has to be closed.
func (b *backlog) answer(response *pandov1.PipelineResponse) error {
	// Callers are woken after the mutex is free, because many of them add their next operation.
	answered := make([]*operation, 0, len(response.Results))
	defer func() {
		for _, o := range answered {
			o.done <- struct{}{}
		}
	}()
	b.mutex.Lock()
	defer b.mutex.Unlock()
	defer b.signal()
	var again *Error
	for _, result := range response.Results {
		if len(b.unanswered) == 0 || b.unanswered[0].id != result.RequestId {
			return fmt.Errorf("pando: answer %d is out of order", result.RequestId)
		}
		o := b.unanswered[0]
		b.unanswered = b.unanswered[1:]
		b.endMessages(result.RequestId)
		if result.GetError() == nil {
			addHeader(result, response.Header)
			if !o.ended {
				o.ended, o.result = true, result
				answered = append(answered, o)
			}
			continue
		}
		switch err := operationFailure(result.GetError()); err.Reason {
		case NoLeader, Behind, Overloaded, Timeout:
			b.postponed = append(b.postponed, o)
			again = err
		default:
			finish(o, nil, err)
		}
	}
	if again != nil {
		return again
	}
	return nil
}

// rewind prepares the backlog for a new Pipeline, on which all operations are sent again.
func (b *backlog) rewind() {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	again := slices.Concat(b.postponed, b.unanswered, b.waiting)
	again = slices.DeleteFunc(again, func(o *operation) bool { return o.ended })
	slices.SortFunc(again, func(x, y *operation) int {
		return int(x.id - y.id)
	})
	b.waiting, b.unanswered, b.postponed, b.messageEnds = again, nil, nil, nil
	b.signal()
}

// abandon fails an operation unless it has been answered. Unless sent already, it is never sent.
func (b *backlog) abandon(o *operation, err *Error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	finish(o, nil, err.of(o))
}

// finish fails all operations, and all later ones.
func (b *backlog) finish(end *Error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.end = end
	for _, o := range slices.Concat(b.postponed, b.unanswered, b.waiting) {
		finish(o, nil, end.of(o))
	}
	b.waiting, b.unanswered, b.postponed = nil, nil, nil
}

// signal wakes the link's sender, unless there is nothing to send.
func (b *backlog) signal() {
	if len(b.waiting) > 0 {
		signal(b.wake)
	}
}

func finish(o *operation, result *pandov1.PipelineResult, err *Error) {
	if o.ended {
		return
	}
	o.ended, o.result = true, result
	if err != nil {
		o.err = err
	}
	o.done <- struct{}{}
}
