package doctor

import "testing"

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
