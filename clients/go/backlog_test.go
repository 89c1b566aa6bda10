package pando

import (
	"errors"
	"testing"

	pandov1 "pando.test/client/gen/pando/v1"
)

// Another message on the same link would contain a higher first_outstanding_request_id, and the
// servers would refuse the postponed operation from then on.
func TestPostponedOperationIsStillOutstanding(t *testing.T) {
	b := newBacklog()
	add := func() {
		b.add(&operation{isWrite: true, done: make(chan struct{}, 1)})
	}
	add()
	add()
	if taken, _ := b.take(); len(taken) != 2 {
		t.Fatalf("%d operations were taken, and not 2", len(taken))
	}
	err := b.answer(&pandov1.PipelineResponse{
		Header: &pandov1.ResponseHeader{},
		Results: []*pandov1.PipelineResult{{RequestId: 1, Result: &pandov1.PipelineResult_Error{
			Error: &pandov1.OperationError{Reason: pandov1.Reason_REASON_OVERLOADED}}}}})
	if !errors.Is(err, Overloaded) {
		t.Fatal(err)
	}
	add()
	if taken, first := b.take(); len(taken) != 0 {
		t.Fatalf("a message was sent with first_outstanding_request_id %d", first)
	}
	b.rewind()
	if taken, first := b.take(); len(taken) != 3 || first != 1 {
		t.Fatalf("%d operations were taken, the first outstanding one is %d", len(taken), first)
	}
}

func TestSeveralMessagesShareWhatMayBeInFlight(t *testing.T) {
	b := newBacklog()
	for range unansweredMax + 1 {
		b.add(&operation{})
	}
	for message := range messagesMax {
		if taken, _ := b.take(); len(taken) != batchMax {
			t.Fatalf("message %d has %d operations", message, len(taken))
		}
	}
	if taken, _ := b.take(); len(taken) != 0 {
		t.Fatalf("%d operations too many are in flight", len(taken))
	}
}
