package pando

import (
	"context"
	"path"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	pandov1 "pando.test/client/gen/pando/v1"
)

// Txn builds a transaction:
//
//	session.Txn().If(IfVersion("/a", 3)).Then(OpSet("/a", data)).Else(OpGet("/a")).Commit(ctx)
//
// It is not safe for concurrent use.
type Txn struct {
	session *Session
	request pandov1.TransactRequest
}

// Txn returns an empty transaction.
func (s *Session) Txn() *Txn { return &Txn{session: s} }

// If adds conditions. All but IfExists and IfMissing are false if their node does not exist.
func (t *Txn) If(conditions ...*pandov1.Compare) *Txn {
	t.request.Compares = append(t.request.Compares, conditions...)
	return t
}

// Then adds operations that run if all conditions are true.
func (t *Txn) Then(operations ...*pandov1.TransactOperation) *Txn {
	t.request.ThenOperations = append(t.request.ThenOperations, operations...)
	return t
}

// Else adds operations that run if a condition is false.
func (t *Txn) Else(operations ...*pandov1.TransactOperation) *Txn {
	t.request.ElseOperations = append(t.request.ElseOperations, operations...)
	return t
}

// Commit runs the transaction. If an operation fails, none takes effect, and Error.FailedOperation
// says which it was.
//
// If the guard of a lock is false and the transaction has no Else, Commit fails with CompareFailed.
// Any other false condition is no error: see ComparedTrue, or use CommitOrFail.
func (t *Txn) Commit(ctx context.Context) (*pandov1.TransactResponse, error) {
	response, err := t.send(ctx)
	if err != nil || response.ComparedTrue || len(t.request.ElseOperations) > 0 {
		return response, err
	}
	guards := slices.DeleteFunc(slices.Clone(t.request.Compares),
		func(condition *pandov1.Compare) bool { return !isGuard(condition) })
	if len(guards) == 0 {
		return response, nil
	}
	if len(guards) < len(t.request.Compares) {
		// A guard never becomes true again. So if all are true now, another condition was false.
		alone, err := t.session.Txn().If(guards...).send(ctx)
		if err != nil {
			return nil, callFailure(err).without("maybe_applied")
		}
		if alone.ComparedTrue {
			return response, nil
		}
	}
	return response, compareFailed()
}

// CommitOrFail is like Commit, but fails with CompareFailed if any condition is false. The
// operations of Else have then been applied, and the response is returned, too.
func (t *Txn) CommitOrFail(ctx context.Context) (*pandov1.TransactResponse, error) {
	response, err := t.send(ctx)
	if err == nil && !response.ComparedTrue {
		err = compareFailed()
	}
	return response, err
}

// send runs the transaction, and takes no false condition for an error.
func (t *Txn) send(ctx context.Context) (*pandov1.TransactResponse, error) {
	return t.session.Transact(ctx, &t.request)
}

func compareFailed() error {
	return failure(CompareFailed, codes.FailedPrecondition, "a condition of the transaction is false")
}

// isGuard reports whether the condition has the form that Lock.Guard gives it.
func isGuard(condition *pandov1.Compare) bool {
	return condition.GetSubject() == pandov1.CompareSubject_COMPARE_SUBJECT_CREATE_REVISION &&
		condition.GetRelation() == pandov1.CompareRelation_COMPARE_RELATION_EQUAL &&
		strings.HasPrefix(path.Base(condition.GetPath()), "session-")
}

// IfExists is true if the node exists.
func IfExists(path string) *pandov1.Compare {
	return equal(path, pandov1.CompareSubject_COMPARE_SUBJECT_EXISTS, 1)
}

// IfMissing is true if the node does not exist.
func IfMissing(path string) *pandov1.Compare {
	return equal(path, pandov1.CompareSubject_COMPARE_SUBJECT_EXISTS, 0)
}

// IfVersion is true if the node has this version.
func IfVersion(path string, version int64) *pandov1.Compare {
	return equal(path, pandov1.CompareSubject_COMPARE_SUBJECT_VERSION, version)
}

// IfCreateRevision is true if the node was created at this revision.
func IfCreateRevision(path string, revision int64) *pandov1.Compare {
	return equal(path, pandov1.CompareSubject_COMPARE_SUBJECT_CREATE_REVISION, revision)
}

// IfModifyRevision is true if the node's data was last set at this revision.
func IfModifyRevision(path string, revision int64) *pandov1.Compare {
	return equal(path, pandov1.CompareSubject_COMPARE_SUBJECT_MODIFY_REVISION, revision)
}

// IfData is true if the node has this data. Nil stands for null, which differs from empty data.
func IfData(path string, data []byte) *pandov1.Compare {
	compare := equal(path, pandov1.CompareSubject_COMPARE_SUBJECT_DATA, 0)
	compare.Data = data
	return compare
}

func equal(path string, subject pandov1.CompareSubject, number int64) *pandov1.Compare {
	return &pandov1.Compare{Path: path, Subject: subject, Number: number,
		Relation: pandov1.CompareRelation_COMPARE_RELATION_EQUAL}
}

// OpCreate creates a persistent node.
func OpCreate(path string, data []byte) *pandov1.TransactOperation {
	return Op(&pandov1.CreateRequest{Path: path, Data: data})
}

// OpSet replaces a node's data.
func OpSet(path string, data []byte) *pandov1.TransactOperation {
	return Op(&pandov1.SetRequest{Path: path, Data: data})
}

// OpDelete deletes a node.
func OpDelete(path string) *pandov1.TransactOperation {
	return Op(&pandov1.DeleteRequest{Path: path})
}

// OpCheck fails the transaction unless the node has this version.
func OpCheck(path string, version int64) *pandov1.TransactOperation {
	return Op(&pandov1.CheckOperation{Path: path, ExpectedVersion: &version})
}

// OpGet reads a node.
func OpGet(path string) *pandov1.TransactOperation { return Op(&pandov1.GetRequest{Path: path}) }

// Op makes an operation of a request, for the options that the shorter functions lack.
func Op[R *pandov1.CreateRequest | *pandov1.SetRequest | *pandov1.DeleteRequest |
	*pandov1.SetAclRequest | *pandov1.CheckOperation | *pandov1.GetRequest](
	request R) *pandov1.TransactOperation {
	var op pandov1.TransactOperation
	switch request := any(request).(type) {
	case *pandov1.CreateRequest:
		op.Operation = &pandov1.TransactOperation_Create{Create: request}
	case *pandov1.SetRequest:
		op.Operation = &pandov1.TransactOperation_Set{Set: request}
	case *pandov1.DeleteRequest:
		op.Operation = &pandov1.TransactOperation_Delete{Delete: request}
	case *pandov1.SetAclRequest:
		op.Operation = &pandov1.TransactOperation_SetAcl{SetAcl: request}
	case *pandov1.CheckOperation:
		op.Operation = &pandov1.TransactOperation_Check{Check: request}
	case *pandov1.GetRequest:
		op.Operation = &pandov1.TransactOperation_Get{Get: request}
	}
	return &op
}
