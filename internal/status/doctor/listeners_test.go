package doctor

import (
	"gpcs/internal/cib"
	"testing"
	"time"
)

func TestResourceTest_ExplainsOnlyVirtualIPs(t *testing.T) {
	test := ResourceTest{Addresses: []string{"192.0.2.100"}, VirtualIPs: map[string]string{"192.0.2.100": "ip", "2001:db8::1": "ip6"}}
	const reason = "Cannot assign requested address"
	for output, want := range map[string]bool{
		"nginx: [emerg] bind() to 192.0.2.100:80 failed (99: " + reason + ")":     true,
		"nginx: [emerg] bind() to [2001:db8::1]:80 failed (99: " + reason + ")":   true,
		"2027/01/09 10:11:12 bind: " + reason:                                     true,
		"nginx: [emerg] bind() to 192.0.2.10:8080 failed (99: " + reason + ")":    false,
		"nginx: [emerg] bind() to [2001:db8::2]:80 failed (99: " + reason + ")":   false,
		"cannot bind socket (" + reason + ") for [192.0.2.10:80].":                false,
		"cannot bind socket (" + reason + ") for [2001:db8::1:80].":               true,
		"(99)" + reason + ": make_sock: could not bind to address 192.0.2.10:443": false,
	} {
		if got := test.Explains(output); got != want {
			t.Errorf("Explains(%q) = %t, want %t", output, got, want)
		}
	}
}

func TestLacksOnlyVirtualIP(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/><resources>
		<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
		<instance_attributes id="a"><nvpair id="b" name="ip" value="192.0.2.1"/></instance_attributes></primitive>
		</resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]bool{"192.0.2.1": true, "192.0.2.2": false} {
		output := "nginx: the configuration file x syntax is ok\nnginx: [emerg] bind() to " + address + ":80 failed (99: Cannot assign requested address)"
		if got := LacksOnlyVirtualIP(output, doc, time.Time{}); got != want {
			t.Errorf("LacksOnlyVirtualIP(%s) = %t, want %t", address, got, want)
		}
	}
}
