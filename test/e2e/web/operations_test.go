package web

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

// awaitMatch waits until the output of a command line on node2 matches a regular expression. If want is false, it waits
// until the output no longer matches.
func awaitMatch(t *testing.T, line, pattern string, want bool) {
	t.Helper()
	if err := wait.Poll(stepTimeout, 100*time.Millisecond, func() error {
		out, err := fixture.Sh("node2", line)
		if err == nil && regexp.MustCompile(pattern).MatchString(out) != want {
			err = fmt.Errorf("%s: output matches %s = %t, want %t:\n%s", line, pattern, !want, want, out)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
}

// skewBrowserClock moves the page's clock ahead by a day. Countdowns must not depend on it.
func (s session) skewBrowserClock() {
	s.Helper()
	evaluate[bool](s, `{ const now = Date.now; Date.now = () => now() + 86400e3 } true`)
}

// fakeFirewalld blocks node3's connections to port 2224, and installs a firewall-cmd that removes the block.
const fakeFirewalld = `set -eC
printf '#!/bin/sh\ncase "$*" in *--query-*) echo no; exit 1 ;; --get-active-zones) exit ;; --get-default-zone) echo work; exit ;; esac\necho "$@" >>/run/firewalld/calls; nft delete table inet fw 2>/dev/null; true\n' >/usr/bin/firewall-cmd
chmod 755 /usr/bin/firewall-cmd; mkdir /run/firewalld
nft "add table inet fw; add chain inet fw in { type filter hook input priority 0; }; add rule inet fw in ip saddr $(getent ahostsv4 node3 | awk '{print $1; exit}') tcp dport 2224 drop"`

func TestDoctor_FindingUnfoldsAndRepairs(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	sh(t, "node2", fakeFirewalld)
	defer sh(t, "node2", "nft delete table inet fw 2>/dev/null; rm -r /run/firewalld /usr/bin/firewall-cmd")
	s.navigate("#/doctor")
	const finding, evidence = "TCP port 2224 is blocked", "node3 cannot connect to node2"
	checkUntil := func(done func(text string) bool) { // on a loaded machine, a check may not complete in time
		t.Helper()
		s.must(wait.Poll(3*stepTimeout, 0, func() error {
			s.awaitText(`\d+ findings?|No problems found`)
			if text, err := s.Tab.Text(); err != nil || done(text) {
				return err
			}
			s.press("button", "^Check again$")
			return fmt.Errorf("the findings are not as expected")
		}))
	}
	checkUntil(func(text string) bool {
		return strings.Contains(text, finding) && len(s.findAll("button", "^Repair$")) == 1
	})
	s.awaitNoText(evidence)
	s.press("DisclosureTriangle", finding+".*node2")
	s.awaitText(evidence + `(?s).*firewall-cmd --zone=work --add-service=high-availability`)
	s.press("button", "^Repair$")
	s.awaitText("node2: allow the firewalld service high-availability")
	awaitMatch(t, "ls /run/firewalld", "calls", false)
	s.apply()
	awaitMatch(t, "cat /run/firewalld/calls", "--permanent --zone=work --add-service=high-availability", true)
	checkUntil(func(text string) bool { return !strings.Contains(text, finding) })
	awaitMatch(t, "pcs history --since 1h", "hacluster on node1: pcs doctor --fix", true)
}

func TestDoctor_AcceptsOneFinding(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.navigate("#/doctor")
	s.awaitText(`\d+ findings?`)
	s.press("button", `^Accept \.\.\.$`)
	s.submitSettingsForm("comment=known since Monday")
	s.apply()
	s.awaitOutput(fixture.Cluster, queryConfiguration, "known since Monday")
	s.awaitText("Accepted findings")
	s.press("button", "^Report again$")
	s.apply()
	s.awaitOutput(fixture.Cluster, queryConfiguration, "!known since Monday")
	s.awaitNoText("Accepted findings")
}

// noisyAgent fails to start, and prints text that looks like HTML.
const noisyAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="noisy"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
monitor) exit 7 ;;
start) echo 'unknown directive <b>lisen</b> in line 12' >&2; exit 1 ;;
esac
`

func TestFailure_OutputOnResourceScreenAndInAlarm(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	const path, output = "/usr/lib/ocf/resource.d/heartbeat/noisy", "unknown directive <b>lisen</b> in line 12"
	for _, node := range fixture.Nodes() {
		sh(t, node, "printf %s "+shellQuote(noisyAgent)+" >"+path+"; chmod 755 "+path)
		defer sh(t, node, "rm "+path)
	}
	defer awaitSettled(t)
	defer sh(t, "node1", "pcs resource delete noisy")
	sh(t, "node1", "pcs resource create noisy ocf:heartbeat:noisy --force --disabled")
	s.navigate("#/resource/noisy")
	s.find("button", "^Enable$")
	s.awaitNoText("Failed operations")
	sh(t, "node1", "pcs resource enable noisy")
	awaitMatch(t, "pcs resource failure show noisy", output, true)
	s.awaitText(`Failed operations(?s).*start of noisy on node\d: error.*` + output)
	awaitSettled(t)

	s.navigate("#/")
	s.awaitNoText(output)
	s.press("DisclosureTriangle", "noisy")
	s.awaitText(output)

	// The alarm stays unfolded when another problem appears.
	defer sh(t, "node1", "pcs property set maintenance-mode=")
	sh(t, "node1", "pcs property set maintenance-mode=true")
	s.find("button", "^Leave maintenance mode$")
	s.awaitText(output)
	sh(t, "node1", "pcs property set maintenance-mode=false")

	s.navigate("#/resource/noisy")
	s.awaitText("Failed operations")
	sh(t, "node1", "pcs resource disable noisy && pcs resource cleanup noisy")
	s.awaitNoText("Failed operations")
}

func TestConfirmation_BannerConfirmsAndRollsBack(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.skewBrowserClock()
	defer sh(t, "node1", "pcs apply --confirm 2>&1; pcs resource meta backup priority=")
	const banner = `rolled back in ([5-9] min \d\d|10 min 00) s: pcs resource meta backup priority=`
	sh(t, "node2", "pcs apply --confirm-within 10min -- resource meta backup priority=5")
	s.awaitText(banner + "5")
	s.awaitNoText("unless it is confirmed") // the status warning would repeat the banner
	s.navigate("#/constraints")
	s.press("button", "^Confirm$")
	s.find("button", "^Apply$")
	awaitMatch(t, "pcs status", "will be rolled back", true)
	s.apply()
	s.awaitNoText(banner)
	awaitMatch(t, "pcs status", "will be rolled back", false)
	awaitMatch(t, "pcs resource config backup", "priority=5", true)

	sh(t, "node2", "pcs apply --confirm-within 10min -- resource meta backup priority=6")
	s.awaitText(banner + "6")
	s.press("button", "^Roll back now$")
	s.apply()
	s.awaitNoText(banner)
	awaitMatch(t, "pcs status", "will be rolled back", false)
	awaitMatch(t, "pcs resource config backup", "priority=5", true)
}
