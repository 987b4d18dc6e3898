package nodefacts

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/unitname"
	"gpcs/internal/status/doctor"
)

// hasSystemd reports whether the host was booted with systemd; see sd_booted(3).
func (n Node) hasSystemd() bool { return exists(n.Root.Join("/run/systemd/system")) }

func (n Node) enabledUnits(needs doctor.Needs) []api.UnitFact {
	if !n.hasSystemd() {
		return nil
	}
	links, _ := filepath.Glob(n.Root.Join("/etc/systemd/system/*.target.wants/*")) // the pattern is valid
	var enabled []api.UnitFact
	for _, wanted := range needs.Units {
		for _, link := range links {
			found := wanted
			found.Unit = filepath.Base(link)
			matches, _ := filepath.Match(wanted.Unit, found.Unit) // an exact name need not be a valid pattern
			if (found == wanted || matches && !wanted.Exact) && !slices.Contains(enabled, found) {
				enabled = append(enabled, found)
			}
		}
	}
	return enabled
}

func (n Node) maskedUnits(needs doctor.Needs) []api.UnitFact {
	var masked []api.UnitFact
	for _, u := range needs.Startable {
		file := n.unitFile(u.Unit)
		target, _ := os.Readlink(file)
		if info, err := os.Stat(file); target == os.DevNull || err == nil && info.Size() == 0 {
			u.Path = filepath.Join("/", strings.TrimPrefix(file, n.Root.Join("/")))
			masked = append(masked, u)
		}
	}
	return masked
}

// unitFile returns the file from which systemd loads a unit, or "" if there is none.
func (n Node) unitFile(unit string) string {
	for _, name := range unitname.Files(unit) {
		for _, dir := range n.Root.UnitDirs() {
			if file := filepath.Join(dir, name); !strings.Contains(name, "/") && exists(file) {
				return file
			}
		}
	}
	return ""
}

// testUnits asks systemd about the units that the resources name. Facts reports the units that are missing or masked.
func (n Node) testUnits(ctx context.Context, tests []doctor.ResourceTest) api.Readiness {
	tests = slices.DeleteFunc(slices.Clone(tests), func(t doctor.ResourceTest) bool {
		return t.Unit == "" || strings.ContainsAny(t.Unit, "*?[/") // systemctl would expand a pattern or a path
	})
	if len(tests) == 0 || !n.hasSystemd() {
		return api.Readiness{}
	}
	args := []string{"show", "--property=LoadState,ActiveState,ExecStart,RootDirectory,RootImage," + unitNeedsProperties, "--"}
	for _, t := range tests {
		args = append(args, t.Unit)
	}
	out, err := launch.Command(n.Root.Join("/usr/bin/systemctl"), args...).Output(ctx)
	blocks := strings.Split(strings.TrimSpace(string(out)), "\n\n")
	if err == nil && len(blocks) != len(tests) {
		err = fmt.Errorf("%d units were described instead of %d", len(blocks), len(tests))
	}
	if err != nil {
		return api.Readiness{Skipped: []string{"the systemd units were not tested: systemctl show: " + err.Error()}}
	}
	var result api.Readiness
	needs := n.needs()
	for i, t := range tests {
		if p, bad := n.judgeUnit(t, unitProperties(blocks[i]), needs); bad {
			result.Problems = append(result.Problems, p)
		} else if missing := n.missingForUnit(ctx, blocks[i], needs); missing != "" {
			result.Problems = append(result.Problems, api.ResourceProblem{Resource: t.Resource, Unit: t.Unit, Kind: api.ProblemUnitNeeds,
				Detail: missing + " does not exist", Uncertain: t.AwaitsFiles})
		}
	}
	return result
}

// unitProperties parses the output of "systemctl show" for one unit. If a property is repeated, the first value applies.
func unitProperties(block string) map[string]string {
	properties := map[string]string{}
	for _, line := range slices.Backward(strings.Split(block, "\n")) {
		name, value, _ := strings.Cut(line, "=")
		properties[name] = value
	}
	return properties
}

// judgeUnit returns a problem and true if the properties of a unit show one.
func (n Node) judgeUnit(t doctor.ResourceTest, properties map[string]string, needs doctor.Needs) (api.ResourceProblem, bool) {
	p := api.ResourceProblem{Resource: t.Resource, Unit: t.Unit}
	// Only the program is reported, because its arguments may contain secrets.
	program, _, _ := strings.Cut(strings.TrimPrefix(properties["ExecStart"], "{ path="), " ;")
	switch load, active := properties["LoadState"], properties["ActiveState"]; {
	case t.Stopped && (active == "active" || active == "reloading"):
		p.Kind, p.Detail = api.ProblemRunning, t.Unit+" is active"
	case load == "bad-setting" || load == "error":
		p.Kind, p.Detail = api.ProblemUnit, "the unit's load state is "+load
	case load == "loaded" && filepath.IsAbs(program) && properties["RootDirectory"]+properties["RootImage"] == "" && !needs.IsVolatile(program):
		if _, err := os.Stat(n.Root.Join(program)); errors.Is(err, fs.ErrNotExist) && !n.leadsToMount(program, needs) {
			p.Kind, p.Detail = api.ProblemProgram, fmt.Sprintf("%s starts %s, which does not exist", t.Unit, program)
		}
	}
	return p, p.Kind != ""
}
