// Package diagnostics collects this node's part of a cluster report: configuration, state, logs, versions and the
// kernel's network state. It replaces the data collection in crm_report.
//
// Files that contain keys, tokens or passwords are never collected. Their values are also masked wherever they appear
// in other files (see package cib/redact).
package diagnostics

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/store"
)

// Options specifies what to collect.
type Options struct {
	Root paths.Root
	// Doc is the CIB of the running cluster. If it is nil, the CIB is read from this node's disk.
	Doc *cib.Document
	// From and To limit the time range of the logs.
	From, To time.Time
	// OnlyLog limits the result to LogFile, which has the end of the log of gpcsd and its agents.
	OnlyLog bool
	// Extra holds additional files to include, by name. Node may overwrite their contents.
	Extra map[string][]byte
}

// Collection limits.
const (
	maxLog         = 32 << 20 // bytes read from the end of each log
	commandTimeout = 10 * time.Second
)

// Files is the result of a collection. Text maps file names to contents. Missing describes each item that could not be
// collected.
type Files struct {
	Text    map[string][]byte
	Missing []string
}

// Node collects this node's part of a report, with all secrets masked.
func Node(ctx context.Context, o Options) Files {
	c := collector{Options: o, files: Files{Text: map[string][]byte{}}}
	secrets := loadSecrets(o.Root)
	c.addCIB(&secrets)
	c.addSchedulerInputs(&secrets, catalog.Finder{Root: c.Root}.PrivateParameters)
	maps.Copy(c.files.Text, o.Extra)
	for _, name := range []string{"/etc/corosync/corosync.conf", "/etc/default/gpcsd", "/etc/sysconfig/gpcsd", "/etc/default/pcsd",
		"/etc/sysconfig/pcsd", "/etc/default/pacemaker",
		"/etc/sysconfig/pacemaker", "/etc/default/sbd", "/etc/sysconfig/sbd", "/etc/hosts", "/etc/os-release", "/var/lib/pcsd/pcs_settings.conf",
		"/var/lib/gpcs/fencing-ledger", "/var/lib/gpcs/cluster.json"} {
		c.addFile(name)
	}
	if o.OnlyLog { // the log can quote the passwords in these files
		c.learnSecrets(&secrets)
		return c.logTail(ctx, &secrets)
	}
	for _, pattern := range []string{"/etc/booth/*.conf", "/var/log/pcsd/*.log", "/var/log/gpcsd*.log", "/var/log/pacemaker/*.log", "/var/log/cluster/*.log",
		"/run/gpcs/agents/*.err"} {
		found, _ := filepath.Glob(o.Root.Join(pattern)) // the patterns are valid
		for _, f := range found {
			c.addLog(f)
		}
	}
	c.addCommandOutput(ctx)
	c.learnSecrets(&secrets)
	for name, text := range c.files.Text {
		if content, isJSON := decodeJSON(name, text); isJSON {
			masked, _ := json.MarshalIndent(hideInJSON(content, false, &secrets), "", "  ") // it has just been decoded
			c.files.Text[name] = append(masked, '\n')
		} else {
			c.files.Text[name] = hideInPlace(&secrets, text)
		}
	}
	if text := c.historyText(&secrets); len(text) > 0 {
		c.files.Text[HistoryFile] = text
	}
	return c.files
}

type collector struct {
	Options
	files Files
}

// learnSecrets adds the secrets in the files that have been collected so far.
func (c *collector) learnSecrets(secrets *redact.Secrets) {
	for name, text := range c.files.Text {
		if content, isJSON := decodeJSON(name, text); isJSON {
			addTokens(secrets, content, false)
		} else {
			for part := range logParts(text) {
				secrets.Learn(part)
			}
		}
	}
}

func (c *collector) recordMissing(what string, err error) {
	c.files.Missing = append(c.files.Missing, fmt.Sprintf("%s: %v", what, err))
}

// addCIB adds the CIB with its secrets masked, and records the masked values in secrets.
func (c *collector) addCIB(secrets *redact.Secrets) {
	doc := c.Doc
	if doc == nil {
		data, err := store.Newest(c.Root.CIBDir()) // the last change may exist only in the journal
		if errors.Is(err, os.ErrNotExist) {
			return
		}
		if err == nil {
			doc, err = cib.Parse(data)
		}
		if err != nil {
			c.recordMissing("cib.xml", err)
			return
		}
	}
	secrets.LearnCIB(doc.Root(), catalog.Finder{Root: c.Root}.PrivateParameters)
	c.files.Text["cib.xml"] = secrets.Document(doc).Bytes()
}

func (c *collector) addFile(name string) {
	data, err := os.ReadFile(c.Root.Join(name))
	switch {
	case err == nil:
		c.files.Text[strings.TrimPrefix(name, "/")] = data
	case !errors.Is(err, os.ErrNotExist):
		c.recordMissing(name, err)
	}
}

// addLog adds the lines of a log file that are within the requested time range.
func (c *collector) addLog(name string) {
	data, err := readTail(name, maxLog)
	if err != nil {
		c.recordMissing(name, err)
		return
	}
	if data = appendWithin(data[:0], data, c.From, c.To); len(data) > 0 {
		inside := strings.TrimPrefix(name, strings.TrimSuffix(c.Root.Join("/"), "/"))
		c.files.Text[strings.TrimPrefix(inside, "/")] = data
	}
}

// readTail returns at most limit bytes from the end of a file.
func readTail(name string, limit int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	data := make([]byte, min(info.Size(), limit))
	n, err := f.ReadAt(data, info.Size()-int64(len(data)))
	if errors.Is(err, io.EOF) { // the log has just been truncated
		err = nil
	}
	return data[:n], err
}

// Pack returns a tar archive that contains files below the directory dir, sorted by name.
func Pack(dir string, files map[string][]byte, now time.Time) ([]byte, error) {
	var out bytes.Buffer
	err := WriteArchive(&out, dir, files, now)
	return out.Bytes(), err
}

// WriteArchive is like Pack, but does not hold the archive in memory.
func WriteArchive(out io.Writer, dir string, files map[string][]byte, now time.Time) error {
	w := tar.NewWriter(out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		h := &tar.Header{Name: filepath.Join(dir, name), Mode: 0o600, Size: int64(len(files[name])), ModTime: now}
		if err := w.WriteHeader(h); err != nil {
			return err
		}
		if _, err := w.Write(files[name]); err != nil {
			return err
		}
	}
	return w.Close()
}

// MissingListFile is the name of the archive entry that lists the items that could not be collected.
const MissingListFile = "lacks.txt"

// timestampPattern matches the timestamp at the start of a gpcs, pcsd or Pacemaker log line.
var timestampPattern = lazyregexp.Of(`^(?:time=|\[)?(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:?\d\d)?)`)

// Within returns the lines of a log whose timestamps are between from and to. A line without a timestamp belongs to the
// previous line. Lines before the first timestamp are always included.
func Within(log []byte, from, to time.Time) []byte { return appendWithin(nil, log, from, to) }

// appendWithin appends the result of Within to out, which may be log[:0].
func appendWithin(out, log []byte, from, to time.Time) []byte {
	keep := true
	for line := range bytes.Lines(log) {
		if m := timestampPattern().FindSubmatch(line); m != nil {
			if at, ok := parseTimestamp(string(m[1])); ok {
				keep = !at.Before(from) && !at.After(to)
			}
		}
		if keep {
			out = append(out, line...)
		}
	}
	return out
}

func parseTimestamp(text string) (time.Time, bool) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05Z0700"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t, true
		}
	}
	for _, layout := range []string{"2006-01-02T15:04:05", time.DateTime} {
		if t, err := time.ParseInLocation(layout, text, time.Local); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}
