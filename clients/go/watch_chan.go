package pando

import (
	"context"
	"io"

	pandov1 "pando.test/client/gen/pando/v1"
)

var changeKinds = map[pandov1.EventKind]ChangeKind{
	pandov1.EventKind_EVENT_KIND_CREATED:      Created,
	pandov1.EventKind_EVENT_KIND_DATA_CHANGED: Changed,
	pandov1.EventKind_EVENT_KIND_ACL_CHANGED:  ACLChanged,
	pandov1.EventKind_EVENT_KIND_DELETED:      Deleted,
}

// WatchEvent is an item of a watch's channel: the change of a node, or the error that ends it.
type WatchEvent struct {
	Node     // after the change; a deleted node has no data
	Kind     ChangeKind
	Revision int64
	Err      error // if it is not nil, the other fields are empty
}

// WatchChan returns a channel with every later event of the targets, which WatchNode, WatchChildren
// and WatchSubtree make. The watch lasts until the context ends. See Watch.Chan.
func (s *Session) WatchChan(ctx context.Context, targets ...*pandov1.WatchTarget) (
	<-chan WatchEvent, error) {
	watch, err := s.Watch(ctx, &pandov1.WatchRequest{Targets: targets})
	if err != nil {
		return nil, err
	}
	return watch.Chan(ctx), nil
}

// Chan hands the watch's events to a channel; call it once, in place of Next. When the context ends
// or the session is closed, the watch and the channel are closed. If the watch fails, as it does
// when its session is lost, the last item has the error.
func (w *Watch) Chan(ctx context.Context) <-chan WatchEvent {
	channel := make(chan WatchEvent)
	go func() {
		defer close(channel)
		defer w.Close()
		for item := (WatchEvent{}); item.Err == nil; {
			event, err := w.Next(ctx)
			if err == io.EOF || ctx.Err() != nil {
				return
			}
			item = WatchEvent{*newNode(event.GetPath(), event.GetData(), event.GetStat()),
				changeKinds[event.GetKind()], event.GetRevision(), err}
			select {
			case channel <- item:
			case <-ctx.Done():
				return
			case <-w.sessionClosed:
				return
			}
		}
	}()
	return channel
}
