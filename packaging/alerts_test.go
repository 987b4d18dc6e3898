package packaging

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The sample alert agents produce the same output as Pacemaker's, so that programs that parse it keep working.
func TestAlertSamples(t *testing.T) {
	dir := t.TempDir()
	output := filepath.Join(dir, "said")
	program := filepath.Join(dir, "program") // replaces sendmail and snmptrap
	if err := os.WriteFile(program, []byte("#!/bin/sh\nIFS=' '\nexec >>"+output+"\necho \"$*\"\ncat\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	node := []string{"kind=node", "desc=lost"}
	failed := []string{"kind=resource", "rsc=web", "task=monitor", "interval=10000", "rc=7", "target_rc=0", "status=0", "desc=not\nrunning"}
	fine := []string{"kind=resource", "rsc=web", "task=monitor", "interval=10000", "rc=0", "target_rc=0", "status=0", "desc=ok"}
	const trap = "2c -c public 192.168.1.2  1.3.6.1.4.1.32723.2.1 1.3.6.1.4.1.32723.1.1 s node1 "
	for _, c := range []struct {
		agent, recipient string
		event, options   []string
		want             string
	}{
		{"file", output, node, nil, "10:00:00.5: Node 'node1' is now 'lost'\n"},
		{"file", output, failed, nil, "10:00:00.5: Resource operation 'monitor (10000)' for 'web' on 'node1': not running\n"},
		{"file", output, []string{"kind=fencing", "desc=Operation off of node2 by node1 for x: OK"}, []string{"debug_exec_order=true"}, "0007.  10:00:00.5 ("},
		{"file", output, []string{"kind=attribute", "attribute_name=pingd", "attribute_value=5"}, nil,
			"10:00:00.5: Attribute 'pingd' on node 'node1' was updated to '5'\n"},
		{"file", "", node, nil, ""},
		{"smtp", "admin@example.com", failed, []string{"email_sender=ha@example.com"}, `-t -r ha@example.com
From: ha@example.com
To: admin@example.com
Return-Path: ha@example.com
Subject: 10:00:00.5 : Resource operation 'monitor (10000)' for 'web' on 'node1': not running

`},
		{"smtp", "", node, nil, ""},
		{"snmp", "192.168.1.2", node, nil, "-v " + trap + "1.3.6.1.4.1.32723.1.2 s n/a"},
		{"snmp", "192.168.1.2", failed, []string{"trap_options=-r 3"}, "-v 2c -r 3 -c public"},
		{"snmp", "192.168.1.2", fine, nil, ""},
		{"snmp", "192.168.1.2", fine, []string{"trap_monitor_success=true"}, "-v " + trap + "1.3.6.1.4.1.32723.1.2 s web"},
		{"snmp", "192.168.1.2", node, []string{"trap_node_states=member"}, ""},
		{"snmp", "", node, nil, ""},
	} {
		_ = os.Remove(output)
		cmd := exec.Command("sh", "alerts/alert_"+c.agent+".sh.sample")
		cmd.Env = append([]string{"PATH=/usr/bin:/bin", "email_client=" + program, "trap_binary=" + program, "trap_snmp_persistent_dir=" + dir,
			"CRM_alert_recipient=" + c.recipient, "CRM_alert_node=node1", "CRM_alert_timestamp=10:00:00.5", "CRM_alert_node_sequence=7"}, c.options...)
		for _, variable := range c.event {
			cmd.Env = append(cmd.Env, "CRM_alert_"+variable)
		}
		out, err := cmd.CombinedOutput()
		got, _ := os.ReadFile(output)
		if err != nil || !strings.HasPrefix(string(got), c.want) || (c.want == "") != (len(got) == 0) {
			t.Errorf("%s of %v, %v: %v %s\n%s\nwant\n%s", c.agent, c.event, c.options, err, out, got, c.want)
		}
	}
}
