package reference

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// envRead matches a call that reads a variable. It captures a literal name, or the identifier that holds the name.
	envRead = regexp.MustCompile(`\b(?:[Gg]etenv|LookupEnv|envIsTrue)\((?:"(\w+)"|(?:\w+\.)?(\w+))\)`)
	// envConstant matches the declaration of a constant that holds the name of a variable.
	envConstant = regexp.MustCompile(`\b(Env\w*|\w+Variable)\s+= "([A-Z]\w+)"`)
	// sbdSetting matches a setting that the parser of the SBD configuration handles.
	sbdSetting = regexp.MustCompile(`case "(SBD_\w+)"`)
	// tableRow captures the first cell of a row.
	tableRow = regexp.MustCompile("(?m)^\\| (`[^|]+) \\|")
)

// variablesRead returns the environment variables that cmd/ and internal/ read, each with a file that names it.
func variablesRead(t *testing.T) map[string]string {
	t.Helper()
	variables := map[string]string{}
	scan := func(file string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		data, err := os.ReadFile(file)
		text := string(data)
		for _, m := range envConstant.FindAllStringSubmatch(text, -1) {
			variables[m[2]] = file
		}
		for _, m := range sbdSetting.FindAllStringSubmatch(text, -1) {
			variables[m[1]] = file
		}
		for _, m := range envRead.FindAllStringSubmatch(text, -1) {
			if m[1] != "" {
				variables[m[1]] = file
			} else if !strings.EqualFold(m[2], "name") && !envConstant.MatchString(m[2]+` = "NAME"`) {
				t.Errorf("%s: %s reads an unknown variable. Use a literal, or a constant named Env* or *Variable", file, m[0])
			}
		}
		return err
	}
	for _, dir := range []string{"cmd", "internal"} {
		if err := filepath.WalkDir(filepath.Join(root, dir), scan); err != nil {
			t.Fatal(err)
		}
	}
	return variables
}

func TestReference_ListsEnvironmentVariables(t *testing.T) {
	documented := map[string]bool{}
	for _, row := range tableRow.FindAllStringSubmatch(generate(t)["environment.md"], -1) {
		for name := range strings.SplitSeq(row[1], ", ") {
			documented[strings.Trim(name, "`")] = true
		}
	}
	read := variablesRead(t)
	for _, name := range slices.Sorted(maps.Keys(read)) {
		if !documented[name] {
			t.Errorf("%s reads %s, which templates/environment.md.tmpl does not list", read[name], name)
		}
	}
	// The scan cannot find these variables, because a systemd unit reads them or the code computes their names.
	indirect := regexp.MustCompile(`^(OCF_RESKEY_.*|COROSYNC_QNETD_OPTIONS|SBD_PIDFILE)$`)
	for name := range documented {
		if read[name] == "" && !indirect.MatchString(name) {
			t.Errorf("templates/environment.md.tmpl lists %s, which the code does not read", name)
		}
	}
}
