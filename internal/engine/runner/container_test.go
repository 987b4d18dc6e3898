package runner

import (
	"context"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// container installs a fake container agent that records its run_opts and run_cmd. The start succeeds if the command is
// program. Otherwise the agent logs the given engine error and fails.
func (n *node) container(engine, program, error string) {
	n.t.Helper()
	n.file("/usr/lib/ocf/resource.d/heartbeat/"+engine, `#!/bin/sh
echo "$OCF_RESKEY_run_opts | $OCF_RESKEY_run_cmd" >>$HA_RSCTMP/runs
[ "${OCF_RESKEY_run_cmd%% *}" = "`+program+`" ] && exit 0
cat >>"$HA_DEBUGLOG" <<'END'
`+error+`
END
echo "ocf-exit-reason:Newly created container exited after start" >&2
exit 1
`)
}

func start(engine, options, command string) Request {
	req := ocf("", "start", "image", "web:1", "run_opts", options, "run_cmd", command)
	req.Rsc = graph.Resource{ID: "web-" + engine + "-0", Class: "ocf", Provider: "heartbeat", Type: engine}
	return req
}

func TestContainer_MountsGpcsd(t *testing.T) {
	const crun = "Dec 23 21:57:05 ERROR: Error: crun: executable file `/usr/sbin/pacemaker-remoted` not found in $PATH: No " +
		"such file or directory: OCI runtime attempted to invoke a command that was not found "
	const runc = `docker: Error response from daemon: failed to create task: exec: \"/usr/sbin/pacemaker-remoted\": stat ` +
		`/usr/sbin/pacemaker-remoted: no such file or directory: unknown.`
	const mounts = " -v ROOT/usr/sbin/gpcsd:/usr/sbin/gpcsd:ro -v ROOT/usr/sbin/gpcs:/usr/sbin/gpcs:ro -v " +
		"ROOT/usr/lib/ocf:/usr/libexec/gpcs/ocf:ro -e PCMK_remote_pid1=full"
	for name, c := range map[string]struct {
		engine, program, error string
		options, command       string
		want                   []string
	}{
		"named":      {"podman", "/usr/sbin/gpcsd", "", " -h a", "/usr/sbin/gpcsd remote", []string{" -h a" + mounts + " | /usr/sbin/gpcsd remote"}},
		"by a shell": {"podman", "exec", "", "", "exec /usr/sbin/gpcsd remote", []string{mounts + " | exec /usr/sbin/gpcsd remote"}},
		"mapped by the user": {"podman", "/usr/sbin/gpcsd", "",
			" -v /opt/gpcsd:/usr/sbin/gpcsd:ro -v /opt/gpcs:/usr/sbin/gpcs -v /opt/ocf:/usr/libexec/gpcs/ocf -e PCMK_remote_pid1=vars",
			"/usr/sbin/gpcsd remote",
			[]string{" -v /opt/gpcsd:/usr/sbin/gpcsd:ro -v /opt/gpcs:/usr/sbin/gpcs -v /opt/ocf:/usr/libexec/gpcs/ocf -e " +
				"PCMK_remote_pid1=vars | /usr/sbin/gpcsd remote"}},
		"the image has its own": {"podman", "/usr/sbin/pacemaker-remoted", "", " -h a", "/usr/sbin/pacemaker-remoted",
			[]string{" -h a | /usr/sbin/pacemaker-remoted"}},
		"the image has none": {"podman", "/usr/sbin/gpcsd", crun, " -h a", "/usr/sbin/pacemaker-remoted",
			[]string{" -h a | /usr/sbin/pacemaker-remoted", " -h a" + mounts + " | /usr/sbin/gpcsd remote"}},
		"the docker image has none": {"docker", "/usr/sbin/gpcsd", runc, " -h a", "/usr/sbin/pacemaker-remoted",
			[]string{" -h a | /usr/sbin/pacemaker-remoted", " -h a" + mounts + " | /usr/sbin/gpcsd remote"}},
		"any other": {"podman", "nginx", "", " -h a", "nginx -g x", []string{" -h a | nginx -g x"}},
	} {
		n := newNode(t)
		n.container(c.engine, c.program, c.error)
		n.file("/usr/sbin/gpcsd", "")
		n.file("/usr/sbin/gpcs", "")
		if out := n.Run(context.Background(), start(c.engine, c.options, c.command)); out.RC != ophistory.RCOK {
			t.Errorf("%s: start = %+v, want success", name, out)
		}
		want := strings.ReplaceAll(strings.Join(c.want, "\n")+"\n", "ROOT", string(n.root))
		if got := n.read("/run/resource-agents/runs"); got != want {
			t.Errorf("%s: started with\n%swant\n%s", name, got, want)
		}
	}
}

func TestContainer_FailedStartReportsReason(t *testing.T) {
	n := newNode(t)
	n.container("podman", "none", "ERROR: Error: statfs /srv/web: no such file or directory ")
	out := n.Run(context.Background(), start("podman", " -v /srv/web:/srv", "nginx"))
	if out.RC != 1 || out.Reason != "Newly created container exited after start: statfs /srv/web: no such file or directory" {
		t.Errorf("start = %+v, want a failure with the engine's error in the reason", out)
	}
	n.container("podman", "none", "")
	n.file("/usr/bin/podman", "#!/bin/sh\n[ \"$*\" = 'logs --tail 1 web-podman-0' ] && echo 'no space left'\n")
	if out = n.Run(context.Background(), start("podman", "", "nginx")); !strings.HasSuffix(out.Reason, "after start: no space left") {
		t.Errorf("start = %+v, want the container's last log line in the reason", out)
	}
	out = n.Run(context.Background(), start("podman", " -v /etc/pacemaker/authkey:/etc/pacemaker/authkey", "/usr/sbin/gpcsd remote"))
	if out.Status != cib.ExecNotInstalled || !strings.Contains(out.Reason, "/etc/pacemaker/authkey") {
		t.Errorf("start without the authkey = %+v, want not installed", out)
	}
	if runs := n.read("/run/resource-agents/runs"); strings.Contains(runs, "authkey") {
		t.Errorf("the agent ran although the authkey is missing: %s", runs)
	}
	n.file("/etc/pacemaker/authkey", "key")
	if out = n.Run(context.Background(), start("podman", " -v /etc/pacemaker/authkey:/etc/pacemaker/authkey", "nginx")); out.Status != cib.ExecDone {
		t.Errorf("start with the authkey = %+v, want the agent to run", out)
	}
}
