package pando_test

import (
	"strings"
	"testing"
	"time"

	pando "pando.test/client"
)

// profileTable has the profiles of tests/conformance/profiles.py.
type profileTable struct {
	Usable, Unusable []struct {
		Path, Node string
		Says       []string
	}
	Secrets, Distrusting []string
	Renewable            string
}

func TestProfile(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	table := w.ask("profiles").Profiles
	for _, one := range table.Usable {
		t.Log(one.Path)
		session := w.connect(must(pando.OptionsFromProfile(one.Path))(t))
		must(session.GetNode(ctx, one.Node))(t)
		session.Close()
	}
	for _, one := range table.Unusable {
		_, err := pando.OptionsFromProfile(one.Path)
		says(t, err, one.Says...)
		for _, secret := range table.Secrets {
			same(t, strings.Contains(err.Error(), secret), false)
		}
	}
	for _, path := range table.Distrusting {
		options := must(pando.OptionsFromProfile(path))(t)
		options.ConnectTimeout = 500 * time.Millisecond
		_, err := pando.Connect(ctx, options)
		failed(t, err, pando.NoServer)
	}

	options := must(pando.OptionsFromProfile(table.Renewable))(t)
	options.SessionTimeout, options.OperationTimeout = time.Minute, time.Minute
	session := w.connect(options)
	w.ask("reissue")
	must(session.GetNode(ctx, "/renewed"))(t)
	w.ask("downgrade")
	_, err := pando.Connect(ctx, options)
	says(t, err, "tls has changed")
}
