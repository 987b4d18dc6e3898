package server

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"

	"gpcs/internal/base/paths"
	"gpcs/internal/conf"
)

// This file gives the server the environment and the OOM score that it has when its package's unit starts it. It reads
// the unit's files, so that a start does not depend on a response from systemd.

// unitDirs lists the directories with unit files, by falling precedence.
var unitDirs = []string{
	"/etc/systemd/system.control", "/etc/systemd/system", "/run/systemd/system",
	"/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system",
}

// unitSettings holds what a unit sets for its processes.
type unitSettings struct {
	environment []string // NAME=VALUE; the last value of a name applies
	oomScore    int
}

// findUnitSettings returns the settings of the unit that would start this server. They are empty if there is none.
func (l Layout) findUnitSettings(root paths.Root) (found unitSettings) {
	_ = AsRoot(func() error { // an environment file with secrets is often readable only by root
		if name := l.debianName(); name != "" {
			found = readUnit(root, "postgresql@"+name+".service")
			return nil
		}
		for _, name := range postgresUnits(root) {
			if u := readUnit(root, name); IsSameDir(u.variable("PGDATA"), l.ConfigDir) {
				found = u
				break
			}
		}
		return nil
	})
	return found
}

// postgresUnits returns the names of PostgreSQL's units. An instance of a template has only a directory of drop-ins.
func postgresUnits(root paths.Root) (names []string) {
	for _, dir := range unitDirs {
		for _, file := range glob(root, dir+"/postgres*.service", dir+"/postgres*.service.d") {
			if name := strings.TrimSuffix(filepath.Base(file), ".d"); !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// unitFiles returns a unit's file and its drop-ins, in the order in which they apply. A mask is ignored, because it
// only keeps systemd from starting the server.
func unitFiles(root paths.Root, name string) (files []string) {
	names := []string{name}
	if prefix, _, isInstance := strings.Cut(name, "@"); isInstance {
		names = append(names, prefix+"@.service")
	}
	dropIns := map[string]string{}
	for _, name := range names {
		for _, dir := range unitDirs {
			if file := root.Join(dir + "/" + name); files == nil && fileSize(file) > 0 {
				files = []string{file}
			}
		}
	}
	for _, dir := range unitDirs {
		for _, name := range append(names, "service") {
			for _, file := range glob(root, dir+"/"+name+".d/*.conf") {
				dropIns[filepath.Base(file)] = cmp.Or(dropIns[filepath.Base(file)], file)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(dropIns)) {
		files = append(files, dropIns[name])
	}
	return files
}

// readUnit reads the settings of a unit. It skips a file that is unreadable or invalid.
func readUnit(root paths.Root, name string) (u unitSettings) {
	_, instance, _ := strings.Cut(strings.TrimSuffix(name, ".service"), "@")
	expand := strings.NewReplacer("%%", "%", "%i", instance, "%I", unit.UnitNameUnescape(instance), "%n", name,
		"%N", strings.TrimSuffix(name, ".service"), "\\\n", " ").Replace
	values := map[string][]string{}
	for _, file := range unitFiles(root, name) {
		text, _ := os.ReadFile(file)
		options, _ := unit.DeserializeOptions(bytes.NewReader(text))
		for _, o := range options {
			if o.Section == "Service" && o.Value == "" { // that resets a list
				delete(values, o.Name)
			} else if o.Section == "Service" {
				values[o.Name] = append(values[o.Name], expand(o.Value))
			}
		}
	}
	for _, score := range values["OOMScoreAdjust"] {
		u.oomScore, _ = strconv.Atoi(score)
	}
	u.environment = splitWords(strings.Join(values["Environment"], " "))
	for _, pattern := range values["EnvironmentFile"] { // these override Environment
		for _, file := range glob(root, strings.TrimPrefix(pattern, "-")) {
			text, _ := os.ReadFile(file)
			for _, a := range conf.ParseEnvironment(text) {
				u.environment = append(u.environment, a.Name+"="+a.Value)
			}
		}
	}
	unset := splitWords(strings.Join(values["UnsetEnvironment"], " "))
	u.environment = slices.DeleteFunc(u.environment, func(pair string) bool {
		name, _, isPair := strings.Cut(pair, "=")
		isUnset := slices.Contains(unset, name) || slices.Contains(unset, pair)
		return !isPair || strings.Contains(pair, "\x00") || isUnset
	})
	return u
}

// splitWords splits a unit's setting at spaces, and resolves its quotes and escapes.
func splitWords(text string) (words []string) {
	const escape, quoted = `\\(?:x[0-9a-fA-F]{2}|[0-7]{3}|.)`, `"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'`
	unescape := func(sequence string) string {
		if char, err := strconv.Unquote(`"` + sequence + `"`); err == nil {
			return char
		}
		return strings.Replace(sequence[1:], "s", " ", 1)
	}
	special := regexp.MustCompile(quoted + "|" + escape)
	for _, word := range regexp.MustCompile(`(?:`+quoted+`|\\.|\S)+`).FindAllString(text, -1) {
		words = append(words, special.ReplaceAllStringFunc(word, func(part string) string {
			if part[0] != '\\' {
				part = part[1 : len(part)-1]
			}
			return regexp.MustCompile(escape).ReplaceAllStringFunc(part, unescape)
		}))
	}
	return words
}

// variable returns the value of an environment variable, or "".
func (u unitSettings) variable(name string) (value string) {
	for _, pair := range u.environment {
		if rest, ok := strings.CutPrefix(pair, name+"="); ok {
			value = rest
		}
	}
	return value
}

// processSettings returns the unit's settings, with those that Debian's pg_ctlcluster adds. The children of a protected
// postmaster reset their score, so that the kernel can still kill a backend that takes all memory.
func (in *installation) processSettings() unitSettings {
	u := in.findUnitSettings(in.unitRoot)
	if u.oomScore < 0 {
		u.environment = append([]string{"PG_OOM_ADJUST_FILE=/proc/self/oom_score_adj"}, u.environment...)
	}
	u.environment = append(u.environment, in.debianEnvironment()...)
	return u
}

// applyOOMScore gives the unit's score to a process.
func (u unitSettings) applyOOMScore(pid int) error {
	if u.oomScore == 0 {
		return nil
	}
	return AsRoot(func() error {
		return os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", pid), []byte(strconv.Itoa(u.oomScore)), 0)
	})
}
