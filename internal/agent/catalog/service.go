package catalog

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/unitname"
)

// lsbMetadata builds metadata from the INIT INFO block of an init script (LSB 3.1, section 20.2). Init scripts have no
// parameters.
func (f Finder) lsbMetadata(name metadata.Name) (metadata.Agent, error) {
	text, err := readDescription(f.Root.Join(lsbDir), name.Type)
	if err != nil {
		return metadata.Agent{}, unreadable(name, err)
	}
	a := metadata.Agent{Name: name, OCFVersion: "1.0"}
	a.ShortDesc, a.LongDesc = initInfo(text)
	for _, act := range []string{"start", "stop", "status", "restart", "force-reload"} {
		a.Actions = append(a.Actions, metadata.Action{Name: act, Timeout: "15"})
	}
	a.Actions = append([]metadata.Action{{Name: "meta-data", Timeout: "5"}}, a.Actions...)
	a.Actions = append(a.Actions, metadata.Action{Name: "monitor", Timeout: "15", Interval: "15"})
	return a, nil
}

// readDescription reads an init script or a unit file from a directory.
func readDescription(dir, name string) ([]byte, error) {
	if !isFileName(name) {
		return nil, ErrNotInstalled
	}
	return bounded.ReadFile(filepath.Join(dir, name), bounded.SmallFile)
}

// unreadable returns the error for an agent whose file cannot be read.
func unreadable(name metadata.Name, err error) error {
	if errors.As(err, new(bounded.TooLargeError)) {
		return err
	}
	return fmt.Errorf("%w: %s", ErrNotInstalled, name)
}

// initInfo extracts the short and long descriptions from an init script. The long description continues on lines that
// start with two spaces or a tab.
func initInfo(text []byte) (short, long string) {
	lines := bufio.NewScanner(bytes.NewReader(text))
	inside, inLong := false, false
	for lines.Scan() {
		line := lines.Text()
		switch {
		case strings.HasPrefix(line, "### BEGIN INIT INFO"):
			inside = true
		case !inside:
		case strings.HasPrefix(line, "### END INIT INFO") || !strings.HasPrefix(line, "#"):
			return short, long
		case strings.HasPrefix(line, "# Short-Description:"):
			short, inLong = strings.TrimSpace(strings.TrimPrefix(line, "# Short-Description:")), false
		case strings.HasPrefix(line, "# Description:"):
			long, inLong = strings.TrimSpace(strings.TrimPrefix(line, "# Description:")), true
		case inLong && (strings.HasPrefix(line, "#  ") || strings.HasPrefix(line, "#\t")):
			long += "\n" + strings.TrimSpace(line[1:])
		default:
			inLong = false
		}
	}
	return short, long
}

// unitMetadata builds metadata for a systemd unit. The suggested timeouts are Pacemaker's, and are independent of the
// unit's own timeouts.
func (f Finder) unitMetadata(name metadata.Name) (metadata.Agent, error) {
	text, err := f.unitFile(name.Type)
	if err != nil {
		return metadata.Agent{}, unreadable(name, err)
	}
	a := metadata.Agent{Name: name, OCFVersion: "1.1", ShortDesc: "systemd unit file for " + name.Type}
	for _, line := range strings.Split(string(text), "\n") {
		if d, ok := strings.CutPrefix(line, "Description="); ok {
			a.LongDesc = strings.TrimSpace(d)
			break
		}
	}
	for _, act := range []string{"start", "stop", "status"} {
		a.Actions = append(a.Actions, metadata.Action{Name: act, Timeout: "100s"})
	}
	a.Actions = append(a.Actions, metadata.Action{Name: "monitor", Timeout: "100s", Interval: "60s"},
		metadata.Action{Name: "meta-data", Timeout: "5s"})
	return a, nil
}

// unitFile returns the content of the file that defines the unit of an agent type.
func (f Finder) unitFile(agentType string) (text []byte, err error) {
	if !isFileName(agentType) {
		return nil, ErrNotInstalled
	}
	for _, file := range unitname.Files(unitname.Full(agentType)) {
		for _, dir := range f.Root.UnitDirs() {
			if text, err = readDescription(dir, file); err == nil {
				return text, nil
			}
		}
	}
	return nil, err
}
