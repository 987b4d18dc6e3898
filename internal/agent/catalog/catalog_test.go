package catalog

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

// newFinder writes files under a temporary root directory and returns a Finder for it.
func newFinder(t *testing.T, files map[string]string) Finder {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		filetest.Write(t, filepath.Join(root, name), text, 0o755)
	}
	return Finder{Root: paths.Root(root)}
}

// agent returns a script that prints metadata with the given short description. The script records each call in a file
// next to it.
func agent(short string) string {
	return `#!/bin/sh
echo asked >> "$0.asked"
case "$1" in
meta-data) echo '<resource-agent><shortdesc>` + short + `</shortdesc></resource-agent>' ;;
validate-all) [ "$OCF_RESKEY_port" = 80 ] || { echo "port $OCF_RESKEY_port is taken" >&2; exit 6; } ;;
esac
`
}

func runCount(t *testing.T, f Finder, path string) int {
	t.Helper()
	text, err := os.ReadFile(f.Root.Join(path) + ".asked")
	if err != nil {
		return 0
	}
	return strings.Count(string(text), "\n")
}

func TestFind(t *testing.T) {
	f := newFinder(t, map[string]string{
		"usr/lib/ocf/resource.d/acme/web":         agent("web"),
		"usr/lib/ocf/resource.d/acme/Api":         agent("api"),
		"usr/lib/ocf/resource.d/acme/.hidden":     agent("hidden"),
		"usr/lib/ocf/resource.d/zeta/web":         agent("web"),
		"usr/sbin/fence_a":                        "#!/bin/sh\n",
		"usr/sbin/fence_ack_manual":               "#!/bin/sh\n",
		"usr/sbin/useradd":                        "#!/bin/sh\n",
		"etc/init.d/old":                          "#!/bin/sh\n",
		"usr/lib/systemd/system/nginx.service":    "[Unit]\nDescription=web\n",
		"etc/systemd/system/nginx.service":        "[Unit]\nDescription=mine\n",
		"usr/lib/systemd/system/getty@.service":   "[Unit]\nDescription=tty\n",
		"usr/lib/systemd/system/nginx.socket":     "[Unit]\n",
		"usr/lib/ocf/resource.d/acme/README.text": "",
	})
	if err := os.Chmod(f.Root.Join("/usr/lib/ocf/resource.d/acme/README.text"), 0o644); err != nil {
		t.Fatal(err)
	}
	var names []string
	builtins := builtinAgents()
	for _, n := range f.Resources() {
		if !slices.Contains(builtins, n) {
			names = append(names, n.String())
		}
	}
	want := []string{
		"lsb:old", "ocf:acme:Api", "ocf:acme:web", "ocf:zeta:web", "service:getty@", "service:nginx", "service:nginx.socket", "service:old",
		"systemd:getty@", "systemd:nginx", "systemd:nginx.socket",
	}
	if d := cmp.Diff(want, names); d != "" {
		t.Errorf("agents (-want +got):\n%s", d)
	}
	if d := cmp.Diff([]string{"lsb", "ocf", "service", "systemd"}, f.Standards()); d != "" {
		t.Errorf("standards (-want +got):\n%s", d)
	}
	if d := cmp.Diff(append([]string{"fence_a"}, builtin.FenceAgents()...), f.Fence()); d != "" {
		t.Errorf("fence agents (-want +got):\n%s", d)
	}
	if got := f.ByType("WEB"); len(got) != 2 {
		t.Errorf("ByType(WEB) = %v, want 2 agents", got)
	}
}

// The built-in agents are listed and have metadata even if no agent package is installed.
func TestFinder_BuiltinAgentsNeedNoPackage(t *testing.T) {
	f := newFinder(t, nil)
	builtins := builtinAgents()
	if len(builtins) < 10 {
		t.Fatalf("builtinAgents() = %v, want at least 10 agents", builtins)
	}
	listed := f.Resources()
	for i, short := range f.Short(context.Background(), builtins) {
		if short == "" || !f.Installed(builtins[i]) {
			t.Errorf("%s: description = %q, installed = %t; want a description and true", builtins[i], short, f.Installed(builtins[i]))
		}
		if !builtins[i].IsStonith() && !slices.Contains(listed, builtins[i]) {
			t.Errorf("%s is not listed", builtins[i])
		}
	}
	if got := f.ByType("ping"); len(got) != 1 {
		t.Errorf("ByType(ping) = %v, want 1 agent", got)
	}
}

func TestMissingPackage(t *testing.T) {
	web, fence, builtins := metadata.Name{Standard: "ocf", Provider: "heartbeat", Type: "nginx"}, metadata.Name{Standard: "stonith", Type: "fence_apc"},
		metadata.Name{Standard: "ocf", Provider: "acme", Type: "web"}
	bare := newFinder(t, map[string]string{"usr/lib/ocf/resource.d/acme/web": agent("web")})
	full := newFinder(t, map[string]string{"usr/lib/ocf/resource.d/heartbeat/web": agent("web"), "usr/sbin/fence_a": agent("a")})
	for _, c := range []struct {
		f    Finder
		name metadata.Name
		want string
	}{{bare, web, "resource-agents"}, {bare, fence, "fence-agents"}, {bare, builtins, ""}, {full, web, ""}, {full, fence, ""}} {
		if got := c.f.MissingPackage(c.name); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("MissingPackage(%s) = %q, want %q", c.name, got, c.want)
		}
	}
}

func TestShort_CachedUntilAgentChanges(t *testing.T) {
	const path = "/usr/lib/ocf/resource.d/acme/web"
	f := newFinder(t, map[string]string{path[1:]: agent("first"), "usr/lib/ocf/resource.d/acme/broken": "#!/bin/sh\nexit 1\n"})
	names := []metadata.Name{{Standard: "ocf", Provider: "acme", Type: "web"}, {Standard: "ocf", Provider: "acme", Type: "broken"}}
	for range 2 {
		if got := f.Short(context.Background(), names); !cmp.Equal(got, []string{"first", ""}) {
			t.Fatalf("Short() = %q, want the first agent's description and an empty one", got)
		}
	}
	if n := runCount(t, f, path); n != 1 {
		t.Errorf("agent ran %d times, want 1: the second list should come from the cache", n)
	}
	if err := os.WriteFile(f.Root.Join(path), []byte(agent("second")), 0o755); err != nil {
		t.Fatal(err)
	}
	later := time.Now().Add(time.Hour)
	if err := os.Chtimes(f.Root.Join(path), later, later); err != nil {
		t.Fatal(err)
	}
	if got := f.Short(context.Background(), names); got[0] != "second" {
		t.Errorf("Short() after the agent changed = %q, want the new description", got)
	}
}

func TestShort_IgnoresDamagedCache(t *testing.T) {
	f := newFinder(t, map[string]string{"usr/lib/ocf/resource.d/acme/web": agent("web"), "var/lib/gpcs/agents.json": "{ no json"})
	got := f.Short(context.Background(), []metadata.Name{{Standard: "ocf", Provider: "acme", Type: "web"}})
	if !cmp.Equal(got, []string{"web"}) {
		t.Errorf("Short() = %q, want [web]", got)
	}
}

func TestMetadata_Errors(t *testing.T) {
	f := newFinder(t, map[string]string{
		"usr/lib/ocf/resource.d/acme/fails":  "#!/bin/sh\necho 'no library' >&2\nexit 5\n",
		"usr/lib/ocf/resource.d/acme/silent": "#!/bin/sh\n",
	})
	ctx := context.Background()
	name := metadata.Name{Standard: "ocf", Provider: "acme", Type: "absent"}
	if _, err := f.Metadata(ctx, name); !errors.Is(err, ErrNotInstalled) ||
		!strings.Contains(Describe(name, err), "Metadata query for ocf:acme:absent failed: No such device or address") {
		t.Errorf("missing agent: error = %v, want ErrNotInstalled", err)
	}
	name.Type = "fails"
	_, err := f.Metadata(ctx, name)
	var run *runError
	if !errors.As(err, &run) || run.output != "no library" || !strings.Contains(Describe(name, err), "no library") {
		t.Errorf("failing agent: error = %v, want a runError with the agent's stderr", err)
	}
	name.Type = "silent"
	if _, err := f.Metadata(ctx, name); !errors.Is(err, metadata.ErrMetadata) {
		t.Errorf("agent without output: error = %v, want ErrMetadata", err)
	}
	name.Type = "../acme/fails"
	if _, err := f.Metadata(ctx, name); !errors.Is(err, ErrNotInstalled) {
		t.Errorf("path as agent type: error = %v, want ErrNotInstalled", err)
	}
}

func TestMetadata_FallsBackToBuiltinIPaddr2(t *testing.T) {
	a, err := newFinder(t, nil).Metadata(context.Background(), metadata.Name{Standard: "ocf", Provider: "heartbeat", Type: "IPaddr2"})
	if err != nil || a.Parameter("ip") == nil || !a.Parameter("ip").Required {
		t.Errorf("error = %v, metadata = %+v; want a required ip parameter", err, a)
	}
}

func TestMetadata_FallsBackToBuiltinIPMI(t *testing.T) {
	a, err := newFinder(t, nil).Metadata(context.Background(), metadata.Name{Standard: "stonith", Type: "fence_ipmilan"})
	if err != nil || a.Parameter("ip") == nil || a.Parameter("lanplus") == nil || a.Parameter("password") == nil {
		t.Errorf("error = %v, metadata = %+v; want the parameters ip, lanplus and password", err, a)
	}
	if _, err := newFinder(t, nil).Metadata(context.Background(), metadata.Name{Standard: "stonith", Type: "fence_apc"}); !errors.Is(err, ErrNotInstalled) {
		t.Errorf("Metadata(fence_apc) = %v, want ErrNotInstalled", err)
	}
}

func TestMetadata_InitScriptsAndUnits(t *testing.T) {
	f := newFinder(t, map[string]string{
		"etc/init.d/old": "#!/bin/sh\n### BEGIN INIT INFO\n# Short-Description: an old one\n# " +
			"Description: starts\n#  and stops\n### END INIT INFO\n",
		"usr/lib/systemd/system/getty@.service": "[Unit]\nDescription=a terminal\n",
	})
	ctx := context.Background()
	old, err := f.Metadata(ctx, metadata.Name{Standard: "lsb", Type: "old"})
	if err != nil || old.ShortDesc != "an old one" || old.LongDesc != "starts\nand stops" {
		t.Errorf("error = %v, metadata = %+v; want the descriptions from INIT INFO", err, old)
	}
	unit, err := f.Metadata(ctx, metadata.Name{Standard: "systemd", Type: "getty@tty1"})
	if err != nil || unit.LongDesc != "a terminal" || unit.DefaultOperations(true)[0].Timeout != "100s" {
		t.Errorf("error = %v, metadata = %+v; want the template's description and a timeout of 100s", err, unit)
	}
	if _, err := f.Metadata(ctx, metadata.Name{Standard: "service", Type: "none"}); !errors.Is(err, ErrNotInstalled) {
		t.Errorf("Metadata(service:none) = %v, want ErrNotInstalled", err)
	}
}

func TestMetadata_UnitsOfAllTypes(t *testing.T) {
	f := newFinder(t, map[string]string{"etc/systemd/system/shop.service": "", "etc/systemd/system/dump@.timer": "",
		"usr/lib/systemd/system/shop.socket": "", "run/systemd/generator/quadlet.service": "", "run/systemd/generator/srv.mount": ""})
	for _, unit := range []string{"shop", "shop.service", "shop.socket", "dump@db.timer", "quadlet", "srv.mount"} {
		for _, standard := range []string{"systemd", "service"} {
			if _, err := f.Metadata(t.Context(), metadata.Name{Standard: standard, Type: unit}); err != nil {
				t.Errorf("Metadata(%s:%s) = %v, want the unit", standard, unit, err)
			}
		}
	}
	if _, err := f.Metadata(t.Context(), metadata.Name{Standard: "systemd", Type: "shop.timer"}); !errors.Is(err, ErrNotInstalled) {
		t.Errorf("Metadata(systemd:shop.timer) = %v, want ErrNotInstalled", err)
	}
	if got, want := f.units(), []string{"dump@.timer", "quadlet", "shop", "shop.socket", "srv.mount"}; !slices.Equal(got, want) {
		t.Errorf("units() = %q, want %q", got, want)
	}
}

func TestCheck(t *testing.T) {
	f := newFinder(t, map[string]string{
		"usr/lib/ocf/resource.d/acme/web": agent("web"),
		"usr/sbin/fence_a":                "#!/bin/sh\nin=$(cat)\necho \"$*|$in\" | tr '\\n' ' '\nexit 1\n",
	})
	ctx := context.Background()
	web := metadata.Name{Standard: "ocf", Provider: "acme", Type: "web"}
	if ok, output := f.Check(ctx, web, []string{"port=80"}); !ok {
		t.Errorf("Check(port=80) failed: %s", output)
	}
	if ok, output := f.Check(ctx, web, []string{"port=81"}); ok || output != "port 81 is taken" {
		t.Errorf("Check(port=81) = %v, %q, want false and the agent's message", ok, output)
	}
	ok, output := f.Check(ctx, metadata.Name{Standard: "stonith", Type: "fence_a"}, []string{"password=secret"})
	if ok || output != "|action=validate-all nodename=node1 password=secret" {
		t.Errorf("Check(fence_a) = %v, %q, want false and the options on standard input only", ok, output)
	}
}

func TestCheck_FenceAgentOnlyValidates(t *testing.T) {
	f := newFinder(t, map[string]string{"usr/sbin/fence_a": `#!/bin/sh
[ "$1" = -o ] || { echo $(cat); exit; }
echo '<resource-agent name="fence_a"><parameters><parameter name="plug" required="1"><content type="string"/></parameter>
</parameters><actions><action name="validate-all"/></actions></resource-agent>'
`})
	for _, c := range []struct {
		param  string
		ok     bool
		output string
	}{
		{"action=reboot", true, "action=validate-all nodename=node1 plug=node1"},
		{"pcmk_host_list=a", true, "action=validate-all nodename=node1 plug=node1"},
		{"plug=7", true, "action=validate-all nodename=node1 plug=7"},
		{"ip=a\naction=off", false, `parameter "ip" contains a line break`},
	} {
		ok, output := f.Check(t.Context(), metadata.Name{Standard: "stonith", Type: "fence_a"}, []string{c.param})
		if ok != c.ok || output != c.output {
			t.Errorf("Check(%q) = %v, %q, want %v, %q", c.param, ok, output, c.ok, c.output)
		}
	}
}

func TestRun(t *testing.T) {
	f := newFinder(t, map[string]string{"usr/lib/ocf/resource.d/acme/web": `#!/bin/sh
case "$1" in
start) echo "on port $OCF_RESKEY_port"; echo careful >&2; sleep 3 & ;;
monitor) exit 7 ;;
stop) exec sleep 60 ;;
esac
`})
	ctx := context.Background()
	web := metadata.Name{Standard: "ocf", Provider: "acme", Type: "web"}
	o, err := f.Run(ctx, web, "start", []string{"OCF_RESKEY_port=80"}, time.Minute)
	if err != nil || o.Code != 0 || o.CodeName() != "ok" || o.Output != "on port 80\ncareful\n" {
		t.Errorf("Run(start) = %+v, %v, want success although a child keeps the output open", o, err)
	}
	if o, err := f.Run(ctx, web, "monitor", nil, time.Minute); err != nil || o.Code != 7 || o.CodeName() != "not running" {
		t.Errorf("Run(monitor) = %+v, %v, want exit code 7", o, err)
	}
	if o, err := f.Run(ctx, web, "stop", nil, 50*time.Millisecond); err == nil {
		t.Errorf("Run(stop) = %+v, want a timeout error", o)
	}
	web.Type = "absent"
	if _, err := f.Run(ctx, web, "start", nil, time.Minute); !errors.Is(err, ErrNotInstalled) {
		t.Errorf("Run of a missing agent = %v, want ErrNotInstalled", err)
	}
}
