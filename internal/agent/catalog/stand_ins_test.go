package catalog

import (
	"testing"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

func TestCheck_StandInsHideOnlyTheFalseRejection(t *testing.T) {
	f := Finder{Root: paths.Root(t.TempDir())}
	const checksConfig = "[ -z \"$OCF_RESKEY_broken\" ] || { echo bad config; exit 6; }\n"
	filetest.Write(t, f.Root.Join("/usr/lib/ocf/resource.d/heartbeat/nginx"),
		"#!/bin/sh\ncase $OCF_RESKEY_status10url in http://*/*) ;; *) echo bad URL; exit 2 ;; esac\n"+checksConfig, 0o755)
	filetest.Write(t, f.Root.Join("/usr/lib/ocf/resource.d/linbit/drbd"),
		"#!/bin/sh\n[ -n \"$OCF_RESKEY_CRM_meta_clone_max\" ] || { echo no clone; exit 6; }\n"+checksConfig, 0o755)
	for _, c := range []struct{ agent, param, want string }{
		{"ocf:heartbeat:nginx", "port=80", ""},
		{"ocf:heartbeat:nginx", "broken=1", "bad config"},
		{"ocf:heartbeat:nginx", "status10url=typo", "bad URL"},
		{"ocf:linbit:drbd", "drbd_resource=r0", ""},
		{"ocf:linbit:drbd", "broken=1", "bad config"},
	} {
		name, _ := metadata.ParseName(c.agent)
		if ok, output := f.Check(t.Context(), name, []string{c.param}); ok != (c.want == "") || output != c.want {
			t.Errorf("Check(%s, %s) = %v, %q, want the output %q", c.agent, c.param, ok, output, c.want)
		}
	}
}
