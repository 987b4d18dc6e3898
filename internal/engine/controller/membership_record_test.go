package controller

import (
	"errors"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

func TestController_MigrationTurnsCrashDetectionOff(t *testing.T) {
	const pacemaker = `<nvpair id="v" name="dc-version" value="3.0.0-d8340737c4"/>`
	for pairs, want := range map[string]string{
		"":        "",
		pacemaker: "false",
		pacemaker + `<nvpair id="c" name="crash-detection" value="true"/>`: "true",
		`<nvpair id="v" name="dc-version" value="3.0.2-gpcs"/>`:            "",
	} {
		b := newTestBed(t, starts("1"))
		b.c.cfg.Version = "3.0.2-gpcs"
		b.change(cib.Op{Kind: cib.Modify, XML: `<crm_config><cluster_property_set id="s">` + pairs + `</cluster_property_set></crm_config>`})
		b.do(b.c.View(b.now, view(1, node(1))))
		if got := option.Read(b.doc, 0).Get(option.CrashDetection); got != want {
			t.Errorf("properties %s: crash-detection = %q, want %q", pairs, got, want)
		}
	}
}

func TestController_FindsOwnOptionsByName(t *testing.T) {
	for _, sets := range []string{
		`<cluster_property_set id="cib-bootstrap-options"><nvpair id="mine" name="dc-version" value="1"/></cluster_property_set>`,
		`<cluster_property_set id="first" score="INFINITY"><nvpair id="mine" name="dc-version" value="1"/></cluster_property_set>`,
		`<cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-dc-version" name="batch-limit" value="1"/></cluster_property_set>`,
	} {
		b := newTestBed(t, starts("1"))
		b.change(cib.Op{Kind: cib.Modify, XML: "<crm_config>" + sets + "</crm_config>"})
		limit, _ := option.Read(b.doc, 0).Lookup("batch-limit")
		b.do(b.c.View(b.now, view(1, node(1))))
		options := option.Read(b.doc, 0)
		pairs := b.doc.Root().FindElements("//nvpair[@name='dc-version']")
		if got, _ := options.Lookup("dc-version"); got != "2.1.5" || len(pairs) != 1 || len(b.sent) != 1 {
			t.Errorf("%s: dc-version = %q in %d pairs, %d starts; want 2.1.5, 1, 1", sets, got, len(pairs), len(b.sent))
		}
		if got, _ := options.Lookup("batch-limit"); got != limit {
			t.Errorf("%s: batch-limit = %q, want %q", sets, got, limit)
		}
	}
}

func TestController_SchedulesWhenOwnChangeHasNoEffect(t *testing.T) {
	for _, err := range []error{nil, errors.New("refused")} {
		b := newTestBed(t, starts("1"))
		b.hold = true
		b.do(b.c.View(b.now, view(1, node(1))))
		b.hold = false
		b.do(b.c.Submitted(b.now, b.held[0].Seq, err))
		b.now = b.now.Add(retryDelay)
		b.do(b.c.Tick(b.now))
		if _, written := option.Read(b.doc, 0).Lookup("dc-version"); written || len(b.sent) != 1 {
			t.Errorf("after a change that returned %v: repeated = %v, starts = %d; want false, 1", err, written, len(b.sent))
		}
	}
}
