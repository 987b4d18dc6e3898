package library

import (
	"testing"

	"gpcs/internal/admin/command"
)

func TestPreview_ReadersCannotContactNewHosts(t *testing.T) {
	for name, params := range map[string]string{
		"cluster.node_add": `{"host_name":"n9"}`, "cluster.node_add_remote": `{"host_name":"n9"}`,
		"cluster.add_link": `{"node_addr_map":{"n1":"a"}}`, "cluster.update_link": `{"linknumber":1,"node_addr_map":{"n1":"a"}}`,
		"quorum.add_device": `{"model_options":{"host":"q"}}`, "quorum.update_device": `{"model_options":{"host":"q"}}`,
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
