package main

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// shapes are the generated clusters on which the schedulers are timed.
var shapes = []struct {
	name string
	args []string // for gen-cib
	slow bool     // Pacemaker needs minutes for this input, so only gpcs is timed
}{
	{"16 nodes, 200 resources, a node lost", []string{"16", "200", "failover"}, false},
	{"32 nodes, 1000 resources, a node lost", []string{"32", "1000", "failover"}, false},
	{"64 nodes, 5000 resources, a node lost", []string{"64", "5000", "failover"}, false},
	{"16 nodes, 200 resources, start with probes", []string{"16", "200", "start"}, false},
	{"32 nodes, 400 resources, start with probes", []string{"32", "400", "start"}, false},
	{"32 nodes, 1000 resources, start with probes", []string{"32", "1000", "start"}, true},
}

const (
	engineRuns = 5
	// enoughCPU is the total CPU time after which a slow program is not run again.
	enoughCPU = 20 * time.Second
)

// engines times the crm_simulate processes of gpcs and of Pacemaker on the same inputs. It skips Pacemaker if it is
// not installed.
func engines() error {
	dir, err := os.MkdirTemp("", "bench-engine")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	ours := filepath.Join(dir, "crm_simulate")
	binary, err := filepath.Abs("bin/gpcs")
	if err != nil {
		return err
	}
	if err := os.Symlink(binary, ours); err != nil {
		return err
	}
	theirs, _ := exec.LookPath("/usr/sbin/crm_simulate")
	fmt.Printf("%-44s %8s %10s %14s %8s\n", "median CPU seconds", "actions", "gpcs", "crm_simulate", "speedup")
	var grown []growth
	for _, s := range shapes {
		input := filepath.Join(dir, "input.xml")
		if err := generate(input, s.args); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		a, _, err := timeEngine(ours, input)
		if err != nil {
			return err
		}
		actions, err := countActions(ours, input, filepath.Join(dir, "graph.xml"))
		if err != nil {
			return err
		}
		if strings.Contains(s.name, "start") {
			grown = append(grown, growth{actions, a})
		}
		if theirs == "" || s.slow {
			fmt.Printf("%-44s %8d %10.3f %14s\n", s.name, actions, a.Seconds(), "not run")
			continue
		}
		b, runs, err := timeEngine(theirs, input)
		if err != nil {
			return err
		}
		fmt.Printf("%-44s %8d %10.3f %14.3f %8.1f", s.name, actions, a.Seconds(), b.Seconds(), b.Seconds()/a.Seconds())
		if runs < engineRuns {
			fmt.Printf("  (crm_simulate: %d runs)", runs)
		}
		fmt.Println()
	}
	fmt.Printf("for a start with probes, the CPU time of gpcs grows as (number of actions)^%.2f\n", exponent(grown))
	return nil
}

func generate(file string, args []string) error {
	var text, note bytes.Buffer
	gen := exec.Command("test/bench/gen-cib", args...)
	gen.Stdout, gen.Stderr = &text, &note
	if err := gen.Run(); err != nil {
		return fmt.Errorf("%w: %s", err, note.String())
	}
	return os.WriteFile(file, text.Bytes(), 0o600)
}

type growth struct {
	actions int
	cpu     time.Duration
}

// exponent fits a power law to the points, by least squares on their logarithms, and returns its exponent.
func exponent(points []growth) float64 {
	var n, sx, sy, sxx, sxy float64
	for _, p := range points {
		x, y := math.Log(float64(p.actions)), math.Log(p.cpu.Seconds())
		n, sx, sy, sxx, sxy = n+1, sx+x, sy+y, sxx+x*x, sxy+x*y
	}
	return (n*sxy - sx*sy) / (n*sxx - sx*sx)
}

func countActions(program, input, graph string) (int, error) {
	if out, err := exec.Command(program, "-x", input, "-S", "-Q", "-G", graph).CombinedOutput(); err != nil {
		return 0, fmt.Errorf("%s: %w: %s", program, err, out[:min(len(out), 500)])
	}
	text, err := os.ReadFile(graph)
	return bytes.Count(text, []byte("<action_set>")), err
}

func timeEngine(program, input string) (median time.Duration, runs int, err error) {
	var times []time.Duration
	total := time.Duration(0)
	for len(times) < engineRuns && total < enoughCPU {
		cmd := exec.Command(program, "-x", input, "-R", "-Q")
		if out, err := cmd.CombinedOutput(); err != nil {
			return 0, 0, fmt.Errorf("%s: %w: %s", program, err, out[:min(len(out), 500)])
		}
		cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		times = append(times, cpu)
		total += cpu
	}
	slices.Sort(times)
	return times[len(times)/2], len(times), nil
}
