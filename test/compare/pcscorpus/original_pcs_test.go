package pcscorpus

import (
	"errors"
	"flag"
	"fmt"
	"gpcs/test/testutil/recordings"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

var (
	originalPCS = flag.String("pcs", "", "path of the original pcs to compare gpcs with")
	calls       = flag.Int("calls", 200, "number of calls to compare")
	seed        = flag.Uint64("seed", 1, "random seed for choosing calls")
)

// programPair holds the paths of the original pcs and of gpcs.
type programPair struct{ real, ours string }

func programs(t *testing.T) programPair {
	t.Helper()
	if *originalPCS == "" {
		t.Skip("NOT RUN: needs the original pcs; run 'make compare-cli'")
	}
	ours := filepath.Join(t.TempDir(), "pcs")
	if out, err := exec.Command("go", "build", "-o", ours, "gpcs/cmd/gpcs").CombinedOutput(); err != nil {
		t.Fatalf("cannot build gpcs: %v\n%s", err, out)
	}
	return programPair{*originalPCS, ours}
}

// fileCases returns the recorded calls that operate only on a CIB file.
func fileCases(c *corpus) []recordings.PCSCall {
	var list []recordings.PCSCall
	for _, v := range c.vectors {
		if slices.Contains(v.Argv, "-f") && v.Env["PCS_AUTO_COMPLETE"] == "" && !slices.Contains(v.Argv, "--debug") {
			list = append(list, v)
		}
	}
	return list
}

// outcome is the exit status and resource usage of one call.
type outcome struct {
	status int
	cpu    time.Duration // user and system time of the process and its children
	wall   time.Duration
}

var newestSchemas = regexp.MustCompile(`validate-with="pacemaker-(3\.9|3\.10|4\.0)"`)

// createWorkDir creates a directory with the input files of a recorded call. It returns the directory and argv with {W}
// replaced by it.
func createWorkDir(t *testing.T, c *corpus, v recordings.PCSCall, argv []string, newest bool) (dir string, args []string) {
	t.Helper()
	dir = t.TempDir()
	for name, sha := range v.Files {
		text := strings.ReplaceAll(c.blobs[sha], "{W}", dir)
		if !newest { // the installed release does not support the newest schemas
			text = newestSchemas.ReplaceAllString(text, `validate-with="pacemaker-3.8"`)
		}
		write(t, filepath.Join(dir, name), text, 0o644)
	}
	for _, a := range argv {
		args = append(args, strings.ReplaceAll(a, "{W}", dir))
	}
	return dir, args
}

// runTimed runs a call in a new directory that contains the input files of a recorded call.
func runTimed(t *testing.T, c *corpus, v recordings.PCSCall, program string, argv []string) outcome {
	t.Helper()
	dir, args := createWorkDir(t, c, v, argv, false)
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	begin := time.Now()
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	usage := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	cpu := time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	return outcome{cmd.ProcessState.ExitCode(), cpu, time.Since(begin)}
}

// TestComparePCS_Speed reports how many times faster gpcs is than the original pcs. It alternates between the two and times
// whole processes for calls that operate on a file.
func TestComparePCS_Speed(t *testing.T) {
	p := programs(t)
	c := loadCorpus(t)
	cases := fileCases(c)
	r := rand.New(rand.NewPCG(*seed, 0))
	var wall, cpu []float64
	for range *calls {
		v := cases[r.IntN(len(cases))]
		theirs, ours := runTimed(t, c, v, p.real, v.Argv), runTimed(t, c, v, p.ours, v.Argv)
		wall = append(wall, float64(theirs.wall)/float64(ours.wall))
		cpu = append(cpu, float64(theirs.cpu)/float64(ours.cpu))
	}
	slices.Sort(wall)
	slices.Sort(cpu)
	t.Logf("%d calls of %d that work on a file: median %.0f times faster (wall), %.0f times less CPU time; slowest tenth %.0f and %.0f",
		*calls, len(cases), wall[len(wall)/2], cpu[len(cpu)/2], wall[len(wall)/10], cpu[len(cpu)/10])
}

// TestComparePCS_ScrambledArguments compares the exit statuses of gpcs and pcs for calls with scrambled arguments.
func TestComparePCS_ScrambledArguments(t *testing.T) {
	real := startReal(t)
	c := loadCorpus(t)
	cases := fileCases(c)
	args, options := vocabulary(cases)
	r := rand.New(rand.NewPCG(*seed, 1))
	equal := 0
	for range *calls {
		v := cases[r.IntN(len(cases))]
		argv := scramble(r, v.Argv, args, options)
		dir, typed := createWorkDir(t, c, v, argv, real.sameRelease)
		theirs := real.call(t, dir, typed)
		_, typed = createWorkDir(t, c, v, argv, real.sameRelease)
		ours := runGPCS(typed)
		if theirs.status == ours.status {
			equal++
			continue
		}
		t.Logf("%q: real %d, ours %d\n--- real\n%s--- ours\n%s", argv, theirs.status, ours.status, firstLines(theirs.errs), firstLines(ours.errs))
	}
	t.Logf("%d of %d exit statuses are equal", equal, *calls)
}

func firstLines(text string) string {
	lines := strings.SplitAfterN(text, "\n", 4)
	return strings.Join(lines[:min(len(lines), 3)], "")
}

// vocabulary returns the distinct positional arguments and options of the recorded calls.
func vocabulary(cases []recordings.PCSCall) (args, options []string) {
	seen := map[string]bool{}
	for _, v := range cases {
		for _, w := range v.Argv {
			switch {
			case seen[w], strings.Contains(w, "{W}"), w == "-f":
			case strings.HasPrefix(w, "-"):
				options = append(options, w)
			default:
				args = append(args, w)
			}
			seen[w] = true
		}
	}
	return args, options
}

// cutFiles separates the options -f and --corosync_conf, with their values, from the other arguments.
func cutFiles(argv []string) (files, rest []string) {
	for i := 0; i < len(argv); i++ {
		if (argv[i] == "-f" || argv[i] == "--corosync_conf") && i+1 < len(argv) {
			files = append(files, argv[i], argv[i+1])
			i++
			continue
		}
		rest = append(rest, argv[i])
	}
	return files, rest
}

// scramble randomly deletes, duplicates, swaps, replaces, adds or corrupts arguments. It keeps the file options.
func scramble(r *rand.Rand, argv, args, options []string) []string {
	head, rest := cutFiles(argv)
	for range 1 + r.IntN(3) {
		if len(rest) == 0 {
			break
		}
		i, j := r.IntN(len(rest)), r.IntN(len(rest))
		switch r.IntN(7) {
		case 0:
			rest = slices.Delete(slices.Clone(rest), i, i+1)
		case 1:
			rest = slices.Insert(slices.Clone(rest), j, rest[i])
		case 2:
			rest = slices.Clone(rest)
			rest[i], rest[j] = rest[j], rest[i]
		case 3:
			rest = slices.Clone(rest)
			rest[i] = args[r.IntN(len(args))]
		case 4:
			rest = append(slices.Clone(rest), args[r.IntN(len(args))])
		case 5:
			rest = append(slices.Clone(rest), options[r.IntN(len(options))])
		case 6:
			rest = slices.Clone(rest)
			rest[i] = fmt.Sprintf("%s%c", rest[i], "=x@:,"[r.IntN(5)])
		}
	}
	return append(head, rest...)
}
