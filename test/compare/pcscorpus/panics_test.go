package pcscorpus

import (
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
)

// This test generates calls from forms.txt, corrupts their arguments, and runs them with gpcs only. No input may cause
// a panic or a failure without an error message.
func TestGrammar_NoPanicOrSilentFailure(t *testing.T) {
	forms := parseForms(formsText)
	text := slurp(t, "testdata/rich.xml")
	pools := poolsOf(text)
	t.Chdir(t.TempDir()) // some calls write files with arbitrary names
	file := filepath.Join(t.TempDir(), "cib.xml")
	for n := range *calls {
		g := &generator{rand.New(rand.NewPCG(*seed, uint64(n))), pools}
		argv := g.perturb(forms[n%len(forms)].args(g))
		for range g.IntN(3) {
			argv = g.garble(argv)
		}
		write(t, file, text, 0o644)
		got := runGPCS(append([]string{"-f", file}, argv...))
		if got.status != 0 && got.errs == "" {
			t.Errorf("%q exited with status %d and no error message", argv, got.status)
		}
	}
}

// garble inserts unusual bytes into a random argument.
func (g *generator) garble(args []string) []string {
	const odd = "\x00\xff\n='\"{}[]()<>&%#-@,:;\\é"
	if len(args) < 2 {
		return args
	}
	i := 1 + g.IntN(len(args)-1)
	at := g.IntN(len(args[i]) + 1)
	letter := string(odd[g.IntN(len(odd))])
	garbled := append([]string{}, args...)
	garbled[i] = args[i][:at] + strings.Repeat(letter, 1+g.IntN(3)) + args[i][at:]
	return garbled
}
