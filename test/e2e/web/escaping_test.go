package web

import (
	"net/url"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"

	"github.com/chromedp/chromedp"
)

// hostile runs a script if it is interpreted as HTML.
const hostile = `<img src=x onerror=alert(1)>"'<script>alert(2)</script>`

// agent is a resource agent with the hostile string in its metadata and its exit reason.
const agent = `#!/bin/sh
[ "$1" = meta-data ] && cat <<'END' && exit 0
<?xml version="1.0"?><resource-agent name="hostile" version="1"><version>1.0</version><longdesc lang="en">HOSTILE long</longdesc><shortdesc lang="en">HOSTILE short</shortdesc>
<parameters><parameter name="x"><longdesc lang="en">HOSTILE parameter</longdesc><shortdesc lang="en">HOSTILE parameter</shortdesc><content type="string" default="HOSTILE default"/></parameter></parameters>
<actions><action name="start" timeout="5s"/><action name="stop" timeout="5s"/><action name="monitor" timeout="5s" interval="10s"/><action name="meta-data" timeout="5s"/></actions></resource-agent>
END
[ "$1" = monitor ] && exit 7
[ "$1" = stop ] && exit 0
printf 'ocf-exit-reason:%s\n' 'HOSTILE reason' >&2
exit 1
`

// User-supplied text that looks like HTML is displayed as text on every screen.
func TestEscaping_UserTextStaysText(t *testing.T) {
	tier.Fast(t)
	sharedCluster(t)
	const dir = "/usr/lib/ocf/resource.d/heartbeat/"
	entities := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;").Replace(hostile)
	for _, node := range fixture.Nodes() {
		text := strings.ReplaceAll(strings.ReplaceAll(agent, "'HOSTILE reason'", `"$(cat `+dir+`.hostile)"`), "HOSTILE", entities)
		sh(t, node, "cat >"+dir+"hostile <<'XEND'\n"+text+"XEND\nprintf %s "+shellQuote(hostile)+" >"+dir+".hostile; chmod 755 "+dir+"hostile")
	}
	defer func() {
		sh(t, "node1", `pcs tag remove hostile-tag; pcs resource delete hostile; pcs resource delete quiet; pcs node `+
			`attribute node1 place=; pcs property unset note; pcs stonith delete fence-hostile; pcs acl role delete careless`)
		awaitSettled(t)
	}()
	q := shellQuote(hostile)
	sh(t, "node1", `set -e
pcs resource create hostile ocf:heartbeat:hostile x=`+q+` op monitor interval=10s description=`+q+` --force --reason `+q+`
pcs resource meta hostile migration-threshold=1 note=`+q+`
pcs resource create quiet ocf:heartbeat:Dummy fake=`+q+` clone note=`+q+`
pcs node attribute node1 place=`+q+`
pcs property set note=`+q+` --force
cibadmin -M --xpath '//primitive[@id="hostile"]' -X `+shellQuote(`<primitive id="hostile" description="`+entities+`"/>`)+`
pcs stonith create fence-hostile fence_ipmilan ip=`+q+` username=`+q+` password=secret`+q+` pcmk_host_list=`+q+` --force --disabled
pcs acl role create careless description=`+q+`
pcs tag create hostile-tag hostile quiet`)
	awaitSettled(t)
	s := adminSession(t, "node1")
	odd := url.PathEscape(hostile)
	shown := 0
	for _, hash := range []string{"#/", "#/resource/hostile", "#/resource/quiet", "#/resource/quiet-clone",
		"#/resource/fence-hostile", "#/node/node1", "#/constraints", "#/events", "#/changes",
		"#/fencing", "#/create", "#/create?agent=ocf:heartbeat:hostile", "#/resource/" + odd, "#/node/" + odd, "#/events/" + odd,
		"#/events?user=" + odd, "#/constraints/" + odd, "#/changes/" + odd, "#/create?group=" + odd, "#/" + odd} {
		s.navigate(hash)
		s.must(s.AwaitStable())
		foreign, err := query(s.Tab, chromedp.Evaluate[int](`document.querySelectorAll("img, script:not([src]), iframe, object").length`))
		if s.must(err); foreign > 0 {
			t.Errorf("%s has elements that were created from user-supplied text", hash)
		}
		text, err := s.Tab.Text()
		if s.must(err); strings.Contains(text, "<img src=x") {
			shown++
		}
	}
	if shown < 10 {
		t.Errorf("the text appears on %d screens, want at least 10", shown)
	}
	for _, problem := range s.Problems() {
		// Requests for names that do not exist are expected to fail.
		if !strings.HasPrefix(problem, "network: ") && !strings.HasPrefix(problem, "console: ") {
			t.Errorf("browser error: %s", problem)
		}
	}
}

// shellQuote quotes an argument for a POSIX shell.
func shellQuote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
