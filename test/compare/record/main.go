// Command record runs an installed pcs, the Pacemaker tools and crm_simulate, and saves their results as recordings for
// test/compare/pcscorpus, test/compare/clicorpus and test/compare/parity:
//
//	go run ./test/compare/record -out DIR FILE...           create new recordings
//	go run ./test/compare/record -out DIR -rerecord REGEXP  repeat existing recordings
//	GPCS_RECORDINGS=DIR make parity parity-cli      compare gpcs with the result
//
// A FILE with the extension .xml is a scheduler input. A FILE with the extension .txtar contains calls, one per line,
// followed by their input files:
//
//	pcs -f cib.xml resource disable web
//	crm_resource --locate --resource web
//	-- cib.xml --
//	<cib ...>
//
// Each call sees the files as the previous calls left them. Pacemaker tools operate on cib.xml.
//
// With -rerecord, the existing recordings are located in the same way as in the tests. Their names are "scheduler NAME",
// "pcs COMMAND" and "cli SUITE NUMBER". Recordings that need more than their input files, such as the mock agents of
// pcs's own tests, are skipped.
//
// The command refuses to run on a host with a running cluster, because a call could change that cluster.
package main

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"gpcs/test/testutil/recordings"
)

func main() {
	outDir := flag.String("out", "", "output directory for the recordings")
	pattern := flag.String("rerecord", "", "repeat the existing recordings whose names match this regular expression")
	prefix := flag.String("prefix", "",
		"command prefix for each program, such as 'chroot /srv/debian'; the programs must have access to this host's "+os.TempDir())
	flag.Parse()
	if err := run(*outDir, *pattern, strings.Fields(*prefix), flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

func run(outDir, pattern string, prefix, files []string) error {
	if outDir == "" || (pattern == "") == (len(files) == 0) {
		return fmt.Errorf("specify -out DIR, and either files or -rerecord REGEXP")
	}
	dir, err := os.MkdirTemp("", "record")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	r := newRecorder(dir, prefix)
	if err := r.checkNoCluster(); err != nil {
		return err
	}
	if pattern != "" {
		names, err := regexp.Compile(pattern)
		if err != nil {
			return err
		}
		if err := r.rerecord(names); err != nil {
			return err
		}
	}
	for _, file := range files {
		record := r.recordCalls
		if filepath.Ext(file) == ".xml" {
			record = r.recordDecision
		}
		if err := record(file); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
	}
	return r.write(outDir)
}

type recorder struct {
	dir       string   // parent of the calls' working directories
	prefix    []string // command prefix for each program
	path      string   // PATH for the programs
	pcs       []recordings.PCSCall
	blobs     map[string]string // contents by hash
	agents    map[string]string // agent metadata by file name
	toolCalls []recordings.ToolCall
	inputs    map[string]string // input files of the Pacemaker tools
	cases     map[string]string // files of the scheduler cases
	runs      int
}

func newRecorder(dir string, prefix []string) *recorder {
	return &recorder{dir: dir, prefix: prefix, path: "/usr/sbin:/usr/bin:/sbin:/bin",
		blobs: map[string]string{}, agents: map[string]string{}, inputs: map[string]string{}, cases: map[string]string{}}
}

// checkNoCluster returns an error if a cluster is running on the host where the programs run.
func (r *recorder) checkNoCluster() error {
	a, err := r.runIn(nil, nil, "sh", "-c", "cat /proc/[0-9]*/comm 2>&1")
	if err != nil {
		return err
	}
	for _, name := range strings.Fields(a.out) {
		if name == "corosync" || name == "pacemakerd" || name == "gpcsd" {
			return fmt.Errorf("%s is running on this machine, and the calls could change its cluster. Stop the cluster, or record on another machine", name)
		}
	}
	return nil
}

type result struct {
	rc        int
	out, errs string
	files     map[string]string
}

// runIn runs a program in a new directory that contains files. It returns the exit status, the output and the resulting
// files.
func (r *recorder) runIn(files map[string]string, env map[string]string, argv ...string) (result, error) {
	r.runs++
	dir := filepath.Join(r.dir, fmt.Sprint(r.runs))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return result{}, err
	}
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(strings.ReplaceAll(text, "{W}", dir)), 0o644)); err != nil {
			return result{}, err
		}
	}
	args := append([]string{}, r.prefix...)
	args = append(args, "env", "-i", "PATH="+r.path, "TZ=UTC", "LC_ALL=C", "SHELL=/bin/sh", "CIB_shadow_dir="+dir)
	for name, value := range env {
		args = append(args, name+"="+strings.ReplaceAll(value, "{W}", dir))
	}
	args = append(args, "sh", "-c", `cd "$0" && exec "$@"`, dir)
	for _, word := range argv {
		args = append(args, strings.ReplaceAll(word, "{W}", dir))
	}
	cmd := exec.Command(args[0], args[1:]...)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	var exit *exec.ExitError
	if err := cmd.Run(); err != nil && !errors.As(err, &exit) {
		return result{}, err
	}
	a := result{rc: cmd.ProcessState.ExitCode(), out: strings.ReplaceAll(out.String(), dir, "{W}"),
		errs: strings.ReplaceAll(errs.String(), dir, "{W}"), files: map[string]string{}}
	if a.rc == 127 || a.rc == 126 {
		return a, fmt.Errorf("cannot run %s: %s", argv[0], a.errs)
	}
	return a, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		name, _ := filepath.Rel(dir, path) // cannot fail, because path is below dir
		a.files[name] = strings.ReplaceAll(string(text), dir, "{W}")
		return err
	})
}

// blob stores the contents of a file and returns their hash.
func (r *recorder) blob(text string) string {
	sha := hash(text)[:16]
	r.blobs[sha] = text
	return sha
}

func hash(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }
