package pando_test

import (
	"strings"
	"testing"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

func TestParseACL(t *testing.T) {
	acl := must(pando.ParseACL("ip:::1/128:ca", "auth::cdrwa",
		"digest:super:D/InIHSb7yEEbrWz8b9l71RjZJU=:dw"))(t)
	same(t, acl[0].Identity.Id, "::1/128")
	same(t, [3]uint32{acl[0].Permissions, acl[1].Permissions, acl[2].Permissions},
		[3]uint32{4 | 16, 31, 8 | 2})
	for _, text := range []string{"", "world:anyone", "world:anyone:", "world:anyone:rxw",
		"digest:ann:secret:r", "digest:ann:secret", "x509:\xff:r"} {
		_, err := pando.ParseACL(text)
		if strings.Contains(failed(t, err, pando.InvalidACL).Message, "secret") {
			t.Fatal(err)
		}
	}
}

func TestDefaultAcl(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	hers := w.connect(pando.Options{
		Identities: []string{"digest:ann:пароль"}, DefaultACL: []string{"auth::cdrwa"}})
	again := w.connect(pando.Options{Identities: []string{"digest:ann:пароль"}})
	other := w.connect(pando.Options{Identities: []string{"digest:ann:секрет"}})
	create := &pandov1.CreateRequest{Path: w.root + "/node"}
	must(hers.Create(ctx, create))(t)
	same(t, len(create.Acl), 0)
	must(hers.Txn().Then(pando.OpCreate(w.root+"/then", nil)).Commit(ctx))(t)
	must(hers.Txn().If(pando.IfMissing("/")).Else(pando.OpCreate(w.root+"/else", nil)).Commit(ctx))(t)
	must(hers.Register(ctx, w.root+"/registered", nil))(t)
	for _, name := range []string{"/node", "/then", "/else", "/registered"} {
		same(t, w.exists(again, w.root+name), true)
		_, err := other.Get(ctx, &pandov1.GetRequest{Path: w.root + name, Header: pando.Linearizable()})
		failed(t, err, pando.PermissionDenied)
	}
	_, err := other.Cache(ctx, w.root+"/node")
	failed(t, err, pando.PermissionDenied)
	must(hers.Create(ctx, &pandov1.CreateRequest{
		Path: w.root + "/open", Acl: must(pando.ParseACL("world:anyone:r"))(t)}))(t)
	same(t, w.exists(other, w.root+"/open"), true)
	_, err = pando.Connect(ctx, pando.Options{Endpoints: w.endpoints, DefaultACL: []string{"ann"}})
	failed(t, err, pando.InvalidACL)
}
