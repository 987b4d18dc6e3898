package resource

import (
	"testing"
)

func TestCloneOrBundleOf(t *testing.T) {
	doc := newTestCIB(t, `<bundle id="box"><podman image="i" replicas="2"/><network ip-range-start="192.0.2.1"/>`+
		`<primitive id="db" class="ocf" provider="acme" type="db"/></bundle>`+
		`<primitive id="box-web" class="ocf" provider="acme" type="web"/>`, "")
	for id, want := range map[string]string{
		"db": "box", "db:1": "box", "box-1": "box", "box-podman-0": "box", "box-ip-192.0.2.2": "box",
		"box": "", "box-web": "", "box-2": "",
	} {
		if got := CloneOrBundleOf(doc, id); got != want {
			t.Errorf("CloneOrBundleOf(%q) = %q, want %q", id, got, want)
		}
	}
}
