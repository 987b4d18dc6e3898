package history

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
)

func TestBlame(t *testing.T) {
	p := newFakeCluster(t, `<configuration><crm_config/><nodes/><resources><primitive id="old" class="ocf" provider="heartbeat" type="Dummy">
<meta_attributes id="old-m"><nvpair id="old-s" name="resource-stickiness" value="100"/></meta_attributes></primitive></resources><constraints/></configuration>`)
	p.at("08:00:00").edit("root", "pcs resource create web_server ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf op monitor interval=10s", "",
		modify(`<resources><primitive id="web_server" class="ocf" provider="heartbeat" type="nginx"><instance_attributes id="i">
<nvpair id="i1" name="configfile" value="/etc/nginx/nginx.conf"/><nvpair id="i2" name="token" value="sesame"/></instance_attributes>
<operations><op id="m" name="monitor" interval="10s" timeout="20s" on-fail="block"/></operations></primitive></resources>`))
	p.at("08:31:00").edit("hacluster", "pcs resource update web_server op monitor timeout=40s", "slow since the upgrade",
		modify(`<resources><primitive id="web_server"><operations><op id="m" timeout="40s"/></operations></primitive></resources>`))
	p.at("08:32:00").edit("hacluster", "pcs resource update web_server token=...", "",
		modify(`<resources><primitive id="web_server"><instance_attributes id="i"><nvpair id="i2" value="mellon"/></instance_attributes></primitive></resources>`))
	web := cib.ByID(p.doc, "web_server")
	group := cib.NewElement("group", "id", "g")
	group.AddChild(web.Copy())
	p.at("08:40:00").edit("root", "pcs resource group add g web_server", "", cib.Op{Kind: cib.Delete, Path: "//primitive[@id='web_server']"},
		cib.Op{Kind: cib.Create, Path: "//resources", XML: string(cib.Print(group))})
	next := p.doc.Copy()
	cib.ByID(next, "old").CreateAttr("description", "unseen")
	p.doc = next
	h, now := p.history(), time.UnixMilli(p.now).UTC()
	var got []string
	for _, id := range []string{"web_server", "g", "old"} {
		got = append(got, BlameLines(h, h.Blame(cib.ByID(p.doc, id)), now, 0)...)
	}
	if list := h.Blame(cib.ByID(p.doc, "web_server")); list[1].Reason != "slow since the upgrade" {
		t.Errorf("entry = %+v, want the reason of its change", list[1])
	}
	narrow := BlameLines(h, h.Blame(cib.ByID(p.doc, "g")), now, 80)
	golden(t, "blame-narrow.txt", strings.Join(narrow, "\n")+"\n")
	golden(t, "blame.txt", strings.Join(got, "\n")+"\n")
}
