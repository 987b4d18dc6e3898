package crmtools

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestDaemonMetadata(t *testing.T) {
	options := map[string]string{} // maps each option to its daemon
	for daemon := range daemons {
		for _, p := range DaemonMetadata(daemon, "2.1.5").SelectElement("parameters").ChildElements() {
			name := p.SelectAttrValue("name", "")
			if other := options[name]; other != "" {
				t.Errorf("option %s belongs to both %s and %s, want one daemon", name, other, daemon)
			}
			options[name] = daemon
		}
	}
	for name, daemon := range map[string]string{"enable-acl": "pacemaker-based", "dc-deadtime": "pacemaker-controld",
		"no-quorum-policy": "pacemaker-schedulerd", "pcmk_host_map": "pacemaker-fenced"} {
		if options[name] != daemon {
			t.Errorf("daemon of option %s = %q, want %s", name, options[name], daemon)
		}
	}
	for _, o := range ClusterOptions().Options {
		if options[o.Name] == "" {
			t.Errorf("cluster option %s is missing from the metadata of all daemons", o.Name)
		}
	}
	text := string(cib.Print(DaemonMetadata("pacemaker-schedulerd", "2.1.5")))
	for _, want := range []string{`<content type="time" default="60s"/>`, `<option value="freeze"/>`,
		"*** Replaced with fencing-enabled ***", "Allowed values: stop, freeze"} {
		if !strings.Contains(text, want) {
			t.Errorf("scheduler metadata does not contain %s", want)
		}
	}
	if DaemonMetadata("pacemaker-execd", "") != nil {
		t.Error("DaemonMetadata(pacemaker-execd) returned metadata, want nil")
	}
}
