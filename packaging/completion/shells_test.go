// Package completion tests the completion scripts in real shells.
package completion

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gpcs/test/testutil/filetest"
	"gpcs/test/testutil/testbin"
)

const testCIB = `<cib validate-with="pacemaker-3.8"><configuration><crm_config/><nodes><node id="1" uname="alpha"/></nodes><resources>
<primitive id="web" class="ocf" provider="heartbeat" type="nginx"/><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/>
</resources><constraints/></configuration></cib>`

// lines lists partial command lines and the completions that the shell must offer.
var lines = []struct {
	typed string
	want  []string
}{
	{"gpcs resour", []string{"resource"}},
	{"gpcs node st", []string{"standby"}},
	{"gpcs -f cib.xml resource delete w", []string{"web"}},
	{"gpcs -f cib.xml resource delete ", []string{"vip", "web"}},
	{"gpcs -f cib.xml node standby ", []string{"alpha"}},
	{"gpcs -f cib.xml resource create new ocf:test:Du", []string{"ocf:test:Dummy"}},
}

// TestShells types each line into bash, zsh and fish and presses tab.
func TestShells(t *testing.T) {
	scripts, err := filepath.Abs(".")
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	if err := testbin.Install(bin); err != nil {
		t.Fatal(err)
	}
	for shell, offers := range map[string]func(*shellTest, string) []string{"bash": bashOffers, "zsh": zshOffers, "fish": fishOffers} {
		t.Run(shell, func(t *testing.T) {
			if _, err := exec.LookPath(shell); err != nil {
				t.Skipf("NOT RUN: %s is not installed", shell)
			}
			s := &shellTest{t, t.TempDir(), bin, scripts}
			s.prepare()
			for _, l := range lines {
				if got := offers(s, l.typed); !slices.Equal(got, l.want) {
					t.Errorf("completions for %q = %q, want %q", l.typed, got, l.want)
				}
			}
		})
	}
}

type shellTest struct {
	*testing.T
	dir, bin, scripts string
}

// prepare creates a CIB file and a root directory with one agent.
func (s *shellTest) prepare() {
	agent := filepath.Join(s.dir, "usr/lib/ocf/resource.d/test/Dummy")
	filetest.Write(s, agent, "#!/bin/sh\nexit 3\n", 0o755)
	if err := os.WriteFile(filepath.Join(s.dir, "cib.xml"), []byte(testCIB), 0o644); err != nil {
		s.Fatal(err)
	}
}

// run runs a shell script with the typed line as its argument, and returns the sorted lines of its output.
func (s *shellTest) run(argv []string, script, typed string) []string {
	s.Helper()
	cmd := exec.Command(argv[0], append(argv[1:], script, typed)...)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "PATH="+s.bin+":"+os.Getenv("PATH"), "GPCS_ROOT="+s.dir, "SCRIPTS="+s.scripts, "TYPED="+typed,
		"HOME="+s.dir, "XDG_CONFIG_HOME="+s.dir, "TERM=dumb", "LC_ALL=C.UTF-8")
	out, err := cmd.Output()
	if err != nil {
		s.Logf("%q: %v", typed, err)
	}
	var offered []string
	for _, l := range strings.Split(string(out), "\n") {
		if l = strings.TrimSpace(l); l != "" {
			offered = append(offered, l)
		}
	}
	slices.Sort(offered)
	return slices.Compact(offered)
}

// bashOffers calls the completion function as bash does on Tab. bash keeps the text up to the last word break, so that
// text is prepended to each candidate.
func bashOffers(s *shellTest, typed string) []string {
	return s.run([]string{"bash", "--norc", "-c"}, `
		source "$SCRIPTS/pcs.bash"
		complete -p gpcs >/dev/null || exit
		COMP_LINE=$TYPED COMP_POINT=${#TYPED}
		_gpcs 2>/dev/null
		word=${TYPED##* }
		kept=${word%"${word##*[:=]}"}
		for name in "${COMPREPLY[@]}"; do echo "$kept$name"; done`, typed)
}

// zshOffers types the line into an interactive zsh in which compadd records the candidates.
func zshOffers(s *shellTest, typed string) []string {
	return s.run([]string{"zsh", "-f", "-c"}, `
		zmodload zsh/zpty
		zpty shell zsh -f -i
		zpty -w shell 'fpath=($SCRIPTS $fpath); autoload -U compinit; compinit -u -D; PS1=; unsetopt zle_bracketed_paste beep'
		zpty -w shell 'compadd() { local -a found; builtin compadd -O found "$@"; print -l -- $found >$HOME/offered; builtin compadd "$@" }'
		zpty -w shell 'print ready >$HOME/ready'
		for i in {1..100}; do [[ -e ready ]] && break; sleep 0.1; done
		rm -f ready offered
		zpty -w -n shell "$TYPED"$'\t'
		for i in {1..100}; do [[ -e offered ]] && break; sleep 0.1; done
		sleep 0.1
		cat offered
		zpty -d shell`, typed)
}

// fishOffers gets the candidates from fish's "complete -C".
func fishOffers(s *shellTest, typed string) []string {
	return s.run([]string{"fish", "--no-config", "-c"}, `
		source $SCRIPTS/gpcs.fish
		complete -C $TYPED | string replace -r '\t.*' ''; true`, typed)
}
