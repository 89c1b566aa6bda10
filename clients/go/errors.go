package pando

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pandov1 "pando.test/client/gen/pando/v1"
)

// Reason says why a call failed: errors.Is(err, pando.NoNode). The names are those of common.proto,
// which explains them.
type Reason string

// The most common reasons. The last six are not in common.proto.
const (
	NoNode           Reason = "NO_NODE"
	NodeExists       Reason = "NODE_EXISTS"
	NoParent         Reason = "NO_PARENT"
	NotEmpty         Reason = "NOT_EMPTY"
	BadVersion       Reason = "BAD_VERSION"
	InvalidPath      Reason = "INVALID_PATH"
	InvalidArgument  Reason = "INVALID_ARGUMENT"
	InvalidACL       Reason = "INVALID_ACL"
	TooLarge         Reason = "TOO_LARGE"
	SessionExpired   Reason = "SESSION_EXPIRED" // see the event Lost
	SessionMoved     Reason = "SESSION_MOVED"
	PermissionDenied Reason = "PERMISSION_DENIED"
	Unauthenticated  Reason = "UNAUTHENTICATED"
	QuotaExceeded    Reason = "QUOTA_EXCEEDED"
	NoSpace          Reason = "NO_SPACE"
	NoLeader         Reason = "NO_LEADER"
	Behind           Reason = "BEHIND"
	Compacted        Reason = "COMPACTED"
	Overloaded       Reason = "OVERLOADED"
	Timeout          Reason = "TIMEOUT" // a write may have been applied: see MaybeApplied
	WrongCluster     Reason = "WRONG_CLUSTER"
	ResponseLost     Reason = "RESPONSE_LOST"  // the transaction was applied, and what it read is gone
	NoServer         Reason = "NO_SERVER"      // no server answers
	Closed           Reason = "CLOSED"         // by Session.Close, or the context of Connect
	Canceled         Reason = "CANCELED"       // by the call's context; see Error.Is
	Unimplemented    Reason = "UNIMPLEMENTED"  // only from Session.Call: nobody serves that rpc
	CompareFailed    Reason = "COMPARE_FAILED" // see Txn.Commit and Txn.CommitOrFail
	LockBusy         Reason = "LOCK_BUSY"      // others hold it; only for errors.Is, see Error.Is
)

// Error makes Reason an error, so that errors.Is accepts it as a target.
func (r Reason) Error() string { return string(r) }

// Error is the type of all errors that calls return.
type Error struct {
	Reason   Reason
	Code     codes.Code
	Message  string
	Metadata map[string]string
}

// endedBy notes that the context has ended the call, for Is.
func (e *Error) endedBy(ctx context.Context) *Error {
	e.Metadata = map[string]string{"context": ctx.Err().Error()}
	return e
}

func (e *Error) Error() string { return fmt.Sprintf("%s (%s)", e.Message, e.Reason) }

// Is reports whether target is the error's Reason. Canceled is also context.Canceled, and Timeout
// context.DeadlineExceeded. A call whose context was cancelled is Canceled besides its Reason. A
// Timeout is also LockBusy if a server has said that others hold the lock or the leadership.
func (e *Error) Is(target error) bool {
	switch target {
	case Canceled, context.Canceled:
		return e.Reason == Canceled || e.Metadata["context"] == context.Canceled.Error()
	case LockBusy:
		return e.Metadata["busy"] == "true"
	case context.DeadlineExceeded:
		return e.Reason == Timeout || e.Metadata["context"] == target.Error()
	}
	return target == e.Reason
}

// MaybeApplied reports whether the write may have been applied, or may yet be.
func (e *Error) MaybeApplied() bool { return e.Metadata["maybe_applied"] == "true" }

// Retriable reports whether the same request may succeed later or on another server.
func (e *Error) Retriable() bool { return e.Metadata["retriable"] == "true" }

// Path returns the path of the node that caused the error.
func (e *Error) Path() string { return e.Metadata["path"] }

// OldestRevision returns, for Compacted, the oldest revision from which a watch can still start.
func (e *Error) OldestRevision() int64 {
	revision, _ := strconv.ParseInt(e.Metadata["oldest_revision"], 10, 64)
	return revision
}

// FailedOperation returns the branch, "then" or "else", and the index of the operation that has
// failed a transaction. The branch is empty for other errors.
func (e *Error) FailedOperation() (branch string, index int) {
	index, _ = strconv.Atoi(e.Metadata["failed_operation"])
	return e.Metadata["branch"], index
}

var errTooManyWaiting = &Error{Overloaded, codes.ResourceExhausted,
	fmt.Sprintf("%d calls of this session wait for locks or elections", waitingCallsMax),
	map[string]string{"retriable": "true"}}

func failure(reason Reason, code codes.Code, format string, arguments ...any) *Error {
	return &Error{Reason: reason, Code: code, Message: fmt.Sprintf(format, arguments...)}
}

func noServer(format string, arguments ...any) *Error {
	return failure(NoServer, codes.Unavailable, format, arguments...)
}

func closed() *Error { return failure(Closed, codes.Canceled, "the session was closed") }

func responseLost() *Error {
	err := failure(ResponseLost, codes.DataLoss,
		"the transaction was applied, but the server has not kept the data that it read")
	err.Metadata = map[string]string{"maybe_applied": "true"}
	return err
}

// operationFailure converts the error of one operation of a Pipeline, or of one watch.
func operationFailure(e *pandov1.OperationError) *Error {
	reason := strings.TrimPrefix(e.GetReason().String(), "REASON_")
	return &Error{Reason(reason), codes.Code(e.GetCode()), e.GetMessage(), e.GetMetadata()}
}

// callFailure converts the error of an rpc. A status without Pando's ErrorInfo is that of a proxy
// or of the connection, whatever its code, and becomes NoServer.
func callFailure(err error) *Error {
	var own *Error
	if errors.As(err, &own) {
		return own
	}
	s := status.Convert(err)
	for _, detail := range s.Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok && info.Domain == "pando" {
			return &Error{Reason(info.Reason), s.Code(), s.Message(), info.Metadata}
		}
	}
	return noServer("%s", s.Message())
}

// foreignCallFailure is callFailure for an rpc that the program has chosen. A server may not know
// that rpc, or not understand its request.
func foreignCallFailure(err error) *Error {
	failed, code := callFailure(err), status.Code(err)
	switch {
	case failed.Reason == NoServer && code == codes.Unimplemented:
		return failure(Unimplemented, code, "%s", failed.Message)
	case failed.Reason == NoServer && code == codes.InvalidArgument:
		return failure(InvalidArgument, code, "%s", failed.Message)
	}
	return failed
}

// without returns a copy of the error that lacks these keys of its metadata.
func (e *Error) without(keys ...string) *Error {
	copied := *e
	copied.Metadata = maps.Clone(e.Metadata)
	for _, key := range keys {
		delete(copied.Metadata, key)
	}
	return &copied
}

// of returns the error for an unanswered operation. It has maybe_applied if a write had been sent.
func (e *Error) of(o *operation) *Error {
	end := *e
	if o.isWrite && o.sent {
		end.Metadata = maps.Clone(e.Metadata)
		if end.Metadata == nil {
			end.Metadata = map[string]string{}
		}
		end.Metadata["maybe_applied"] = "true"
	}
	return &end
}

// isFinal reports whether every other server would return the same error.
func (e *Error) isFinal() bool {
	switch e.Reason {
	case NoServer, WrongCluster, SessionMoved:
		return false
	}
	return !e.Retriable()
}
