package replay

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

// fakeSimulator logs the root element of each input. It writes an empty graph, unless the input asks for a fault.
const fakeSimulator = `#!/bin/sh
[ "$1" != --version ] || { echo "Pacemaker 2.1.5"; exit; }
[ "$(stat -c %a .)" = 700 ] && [ "$CIB_shadow_dir" = "$PWD" ] && [ -z "$CIB_shadow" ] || exit 9
grep -o '<cib [^>]*' "$2" >>"$0.log"
case $(cat "$2") in
*fails*) echo "bad $2" >&2; exit 78 ;;
*hangs*) sleep 60 ;;
*silent*) exit 0 ;;
esac
echo '<transition_graph/>' >"$4"`

func install(t *testing.T, script string) paths.Root {
	root := paths.Root(t.TempDir())
	filetest.Write(t, root.Join("/usr/sbin/crm_simulate"), script, 0o755)
	return root
}

func TestFindSimulator_NeverReturnsGpcs(t *testing.T) {
	link := paths.Root(t.TempDir())
	filetest.Write(t, link.Join("/usr/sbin/gpcs"), fakeSimulator, 0o755)
	if err := os.Symlink("gpcs", link.Join("/usr/sbin/crm_simulate")); err != nil {
		t.Fatal(err)
	}
	wrapper := install(t, "#!/bin/sh\necho Pacemaker 3.0.2; [ $# = 1 ] || echo '<version build=\"gpcs\"/>'")
	for name, root := range map[string]paths.Root{"link": link, "wrapper": wrapper, "nothing": paths.Root(t.TempDir())} {
		if s, err := FindSimulator(t.Context(), root); !errors.Is(err, ErrNoSimulator) {
			t.Errorf("%s: FindSimulator() = %v, %v; want ErrNoSimulator", name, s, err)
		}
	}
	if _, err := FindSimulator(t.Context(), install(t, "#!/bin/sh\necho no library >&2; exit 127")); err == nil || !strings.Contains(err.Error(), "no library") {
		t.Errorf("FindSimulator() of a broken tool = %v, want its message", err)
	}
}

func TestRun(t *testing.T) {
	root, temporary := install(t, fakeSimulator), t.TempDir()
	t.Setenv("TMPDIR", temporary)
	t.Setenv("CIB_shadow", "mine")
	input := func(attributes string) string { return `<cib ` + attributes + `><configuration/><status/></cib>` }
	for i, file := range [][2]string{ // oldest first
		{"pe-input-3999.bz2", input(`id="too old"`)},
		{"pe-input-0.bz2", input(`execution-date="77"`)},
		{"pe-warn-5.bz2", input(`id="undated"`)},
		{"pe-error-0.bz2", input(`id="fails"`)},
		{"pe-input-1.bz2", input(`id="hangs"`)},
		{"pe-input-2.bz2", input(`id="silent"`)},
		{"pe-input-3.bz2", "<cib"},
		{"pe-input.last", "4"},
	} {
		name := filepath.Join(root.SchedulerInputs(), file[0])
		filetest.Write(t, name, file[1], 0o600)
		if err := os.Chtimes(name, time.Time{}, time.Unix(int64(1000+i), 0)); err != nil {
			t.Fatal(err)
		}
	}
	s, err := FindSimulator(t.Context(), root)
	if err != nil {
		t.Fatal(err)
	}
	s.timeout = time.Second
	o := Options{Dir: root.SchedulerInputs(), Count: 6, Read: os.ReadFile}
	r, err := s.Run(t.Context(), o)
	if err != nil || r.Pacemaker != "2.1.5" || r.Saved != 7 || r.Replayed != 6 || r.Same != 2 {
		t.Fatalf("Run() = %+v, %v; want 2 of 6 the same, and 7 saved", r, err)
	}
	wants := []string{"not a valid CIB", "wrote no transition graph", "no result within 1s", "exit status 78: bad input.xml"}
	for i, c := range r.NotCompared {
		if !strings.Contains(c.Error, wants[i]) {
			t.Errorf("%s was not compared because of %q, want %q", c.Input, c.Error, wants[i])
		}
	}
	log, _ := os.ReadFile(root.Join("/usr/sbin/crm_simulate.log"))
	if lines := strings.Split(strings.TrimSpace(string(log)), "\n"); !slices.Equal(lines[3:], []string{`<cib id="undated" execution-date="1002"`, `<cib execution-date="77"`}) {
		t.Errorf("the last inputs of crm_simulate were %q, want each with its own date", lines[3:])
	}
	if left, _ := os.ReadDir(temporary); len(left) > 0 {
		t.Errorf("the replay has left %v behind", left)
	}

	o.Budget = time.Nanosecond
	if r, err := s.Run(t.Context(), o); err != nil || r.Replayed != 1 {
		t.Errorf("Run() without time = %+v, %v; want one input", r, err)
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if r, err := s.Run(canceled, o); !errors.Is(err, context.Canceled) {
		t.Errorf("Run() after a signal = %+v, %v; want no result", r, err)
	}
	o.Dir = root.Join("/missing")
	if r, err := s.Run(t.Context(), o); err != nil || !strings.Contains(r.NotRun, "has no scheduler inputs") {
		t.Errorf("Run() without inputs = %+v, %v; want the reason", r, err)
	}
}
