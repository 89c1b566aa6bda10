package pando_test

import (
	"testing"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

func TestTransactionBuilder(t *testing.T) {
	w := newWorld(t)
	session, node := w.connect(pando.Options{}), w.root+"/node"
	txn := session.Txn().If(pando.IfMissing(node), pando.IfExists(w.root)).
		Then(pando.OpCreate(node, []byte("a")), pando.OpSet(node, []byte("b"))).Else(pando.OpGet(node))
	then := must(txn.Commit(t.Context()))(t)
	same(t, then.ComparedTrue && then.Results[1].GetSet().Stat.Version == 1, true)
	otherwise := must(txn.Commit(t.Context()))(t)
	same(t, otherwise.ComparedTrue, false)
	same(t, string(otherwise.Results[0].GetGet().Data), "b")
	_, err := session.Txn().
		If(pando.IfVersion(node, 1), pando.IfData(node, []byte("b")),
			pando.IfModifyRevision(node, then.Header.Revision)).
		Then(pando.Op(&pandov1.DeleteRequest{Path: node}), pando.OpCheck(w.root, 7)).Commit(t.Context())
	branch, index := failed(t, err, pando.BadVersion).FailedOperation()
	same(t, branch == "then" && index == 1 && w.exists(session, node), true)
}
