package files

import (
	"errors"
	"fmt"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/filepaths"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
)

func documentWith(t *testing.T, attributes, params string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/></nodes><resources><primitive id="r" ` + attributes + `><instance_attributes id="p">` + params +
		`</instance_attributes></primitive></resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

const nginx = `class="ocf" provider="heartbeat" type="nginx"`

func TestSetsOn_Paths(t *testing.T) {
	config := func(name string) string { return `<nvpair id="c" name="configfile" value="` + name + `"/>` }
	for _, c := range []struct {
		attributes, params string
		added              []string
		want               string
	}{
		{nginx, "", nil, "[[/etc/nginx]]"},
		{nginx, config("/etc/nginx/b.conf"), []string{"/etc/nginx/ssl", "/srv/www/"}, "[[/etc/nginx /srv/www]]"},
		{nginx, config("/etc/nginx/../shadow"), nil, "[]"},
		{`class="systemd" type="app@a"`, "", nil,
			"[[/etc/systemd/system/app@.service /etc/systemd/system/app@.service.d /etc/systemd/system/app@a.service /etc/systemd/system/app@a.service.d]]"},
		{`class="systemd" type="dump.timer"`, "", nil,
			"[[/etc/systemd/system/dump.service /etc/systemd/system/dump.service.d /etc/systemd/system/dump.timer /etc/systemd/system/dump.timer.d]]"},
		{`class="systemd" type="../../shadow"`, "", nil, "[]"},
		{`class="ocf" provider="gpcs" type="postgresql"`, "", nil, "[[]]"},
		{`class="ocf" provider="heartbeat" type="Dummy"`, "", []string{"/opt/app"}, "[[/opt/app]]"},
	} {
		doc := documentWith(t, c.attributes, c.params)
		if c.added != nil && AddRules(doc, "r", filepaths.Include, c.added).Failed() {
			t.Fatalf("AddRules(%v) failed", c.added)
		}
		cluster, err := model.Unpack(doc, 0)
		if err != nil {
			t.Fatal(err)
		}
		paths := [][]string{}
		for _, s := range SetsOn(cluster, doc, "n1") {
			paths = append(paths, s.Paths)
		}
		if got := fmt.Sprint(paths); got != c.want || len(paths) > 0 && !MayExist(doc) {
			t.Errorf("%s %s: paths = %s and MayExist = %v, want %s", c.attributes, c.params, got, MayExist(doc), c.want)
		}
	}
}

func TestAddRules_RefusesPaths(t *testing.T) {
	for _, name := range []string{"", "www", "/", "/etc/", "/srv/../etc", "/etc/corosync/authkey", "/proc/1", "/srv/*", "/srv/a\nb"} {
		if !AddRules(documentWith(t, nginx, ""), "r", filepaths.Include, []string{name}).Failed() {
			t.Errorf("AddRules(%q) succeeded, want an error", name)
		}
	}
}

func TestRules_NeedFullPermission(t *testing.T) {
	plain, extended := documentWith(t, nginx, ""), documentWith(t, nginx, "")
	AddRules(extended, "r", filepaths.Include, []string{"/srv/www"})
	for _, c := range []struct {
		before, after *cib.Document
		keeps         bool
		want          error
	}{{plain, extended, true, option.ErrNeedsFull}, {extended, plain, true, option.ErrNeedsFull}, {extended, extended, true, nil}, {plain, extended, false, nil}} {
		request := txn.Request{KeepFilePaths: c.keeps, Ops: []cib.Op{{Kind: cib.Replace, Path: "/cib/configuration/crm_config", XML: string(cib.Line(c.after.Find("crm_config")))}}}
		if _, err := option.Apply(c.before, request, ""); !errors.Is(err, c.want) {
			t.Errorf("from %v to %v with KeepFilePaths=%v: error = %v, want %v", filepaths.Read(c.before), filepaths.Read(c.after), c.keeps, err, c.want)
		}
	}
}
