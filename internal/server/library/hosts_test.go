package library

import (
	"testing"

	"gpcs/internal/admin/command"
)

func TestPreview_ReadersCannotContactNewHostsOrReadRootFiles(t *testing.T) {
	for name, params := range map[string]string{
		"cluster.node_add": `{"host_name":"n9"}`, "cluster.node_add_remote": `{"host_name":"n9"}`,
		"cluster.add_link": `{"node_addr_map":{"n1":"a"}}`, "cluster.update_link": `{"linknumber":1,"node_addr_map":{"n1":"a"}}`,
		"quorum.add_device": `{"model_options":{"host":"q"}}`, "quorum.update_device": `{"model_options":{"host":"q"}}`,
		"cluster.rename_node_corosync": `{"old_name":"a","new_name":"b"}`, "dr.set_recovery_site": `{"node_name":"r"}`,
		"dr.destroy": `{}`, "booth.config_sync": `{}`, "host.deauth": `{"host_names":["a"]}`,
	} {
		c, call := parseCall(t, name, params)
		var job command.Job
		if _, err := recordingRunner(&job).Preview(t.Context(), reader, c, call); err == nil || job.Request != nil {
			t.Errorf("Preview(%s) by a reader = %v and ran %v, want a refusal", name, err, job.Request)
		}
		if _, err := recordingRunner(&job).Preview(t.Context(), writer, c, call); err != nil || !job.Preview {
			t.Errorf("Preview(%s) with the full permission = %v with job %+v, want a preview", name, err, job)
		}
	}
}

func TestRun_RefusesBoothOptionsAsValues(t *testing.T) {
	for _, params := range []string{`{"ticket_name":"-F"}`, `{"ticket_name":"t","site_ip":"-c"}`} {
		c, call := parseCall(t, "booth.ticket_grant", params)
		var job command.Job
		if outcome := recordingRunner(&job).Run(t.Context(), writer, c, call); outcome.Finish == Success || job.Request != nil {
			t.Errorf("Run(%s) = %+v and ran %v, want a refusal", params, outcome, job.Request)
		}
	}
}
