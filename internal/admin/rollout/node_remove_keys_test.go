package rollout_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestRemoveNodes_WarnsAboutReservationKeys(t *testing.T) {
	const all = "node1 node2 node3"
	for _, test := range []struct {
		name, agent, keyValue, hosts, leaving string
		isStopped                             bool
		want                                  string // the nodes in the warning
	}{
		{"first node", "fence_scsi", "", all, "node1", false, "'node2', 'node3'"},
		{"middle node", "fence_scsi", "id", all, "node2", false, "'node3'"},
		{"last node", "fence_scsi", "", all, "node3", false, ""},
		{"last two nodes", "fence_scsi", "", all, "node3 node2", false, ""},
		{"stopped cluster", "fence_scsi", "", all, "node2", true, "'node3'"},
		{"node is not covered", "fence_scsi", "", "node1 node2", "node2", false, ""},
		{"hash", "fence_scsi", "hash", all, "node1", false, ""},
		{"other agent", "fence_mpath", "", all, "node1", false, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			l := newLab(t, strings.Fields(all))
			l.setup(3)
			l.env.Force = true
			text := fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
				<crm_config/><nodes/><resources><primitive id="scsi" class="stonith" type="%s">
				<instance_attributes id="i"><nvpair id="i1" name="key_value" value="%s"/><nvpair id="i2" name="pcmk_host_list" value="%s"/>
				</instance_attributes><meta_attributes id="m"><nvpair id="m1" name="provides" value="unfencing"/></meta_attributes>
				</primitive></resources><constraints/></configuration><status/></cib>`, test.agent, test.keyValue, test.hosts)
			if test.isStopped {
				l.nodes[0].FailReads(errors.New("cluster services are stopped"))
				l.must(os.MkdirAll(l.env.Root.CIBDir(), 0o750))
				l.must(os.WriteFile(l.env.Root.CIB(), text, 0o600))
			} else {
				doc, err := cib.Parse(text)
				l.must(err)
				l.must(l.nodes[0].Load(doc, func(*cib.Document) error { return nil }))
			}
			plan, err := l.env.RemoveNodes(t.Context(), l.base, l.cluster, strings.Fields(test.leaving))
			l.must(err)
			switch got := fmt.Sprint(plan.Done); {
			case test.want == "" && len(plan.Done) > 0:
				t.Errorf("warnings = %s, want none", got)
			case test.want == "":
			case plan.Done.Failed() || !strings.Contains(got, "position of "+test.want+" in") ||
				!strings.Contains(got, "'pcs stonith update scsi key_value=hash'"):
				t.Errorf("warnings = %s, want one with %s and the command", got, test.want)
			}
		})
	}
}
