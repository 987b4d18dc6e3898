package nodefacts

import (
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
)

func TestEnabledUnit_IsReportedAndRepairedOnlyForThePackagedInstance(t *testing.T) {
	for file, want := range map[string]bool{"": true, "/etc/nginx/nginx.conf": true, "/etc/nginx/other.conf": false} {
		n := newTestNode(t, map[string]string{"/usr/bin/systemctl": "#!/bin/sh\n", "/run/systemd/system/x": "",
			"/etc/systemd/system/multi-user.target.wants/nginx.service": ""})
		var err error
		if n.CIB, err = cib.Parse([]byte(strings.Replace(testCIB, "/etc/web.conf", file, 1))); err != nil {
			t.Fatal(err)
		}
		if got := n.EnabledUnitsOfNewResources(cib.New("", "")); (len(got) == 1) != want {
			t.Errorf("configfile=%s: units of the new resource = %v, want one: %t", file, got, want)
		}
		if got := n.EnabledUnitsOfNewResources(n.CIB); len(got) > 0 {
			t.Errorf("configfile=%s: units without a new resource = %v, want none", file, got)
		}
		err = n.Repair(t.Context(), api.Repair{Do: api.RepairDisableUnit, Unit: "nginx.service"})
		if (err == nil) != want {
			t.Errorf("configfile=%s: Repair() = %v, want success: %t", file, err, want)
		}
	}
}
