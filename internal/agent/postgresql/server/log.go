package server

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Log is the server's log. It finds the messages that explain a failure.
type Log struct {
	*installation
}

func (l *Log) file() string { return cmp.Or(l.LogFile, filepath.Join(l.Dir, "postgresql.log")) }

// Open opens the file to which the server writes until its logging collector takes over.
func (l *Log) Open() (*os.File, error) {
	if err := os.MkdirAll(l.Dir, 0o700); err != nil {
		return nil, err
	}
	const flags = os.O_WRONLY | os.O_APPEND | os.O_CREATE
	file, err := os.OpenFile(l.file(), flags, 0o640)
	if err != nil && l.LogFile != "" {
		l.LogFile = ""
		return os.OpenFile(l.file(), flags, 0o640)
	}
	return file, err
}

// aboutClient matches the fatal messages that end a client's session.
const aboutClient = `^(the database system is|terminating |.* authentication failed for|\w+ ".*" does not exist$|sorry, too many clients)`

// aboutUpstream matches those that end a standby's connection.
const aboutUpstream = `primary server|WAL stream|message to primary|of the primary`

// ConnectionProblem returns the latest message in the server's logs that may explain why it does not stream.
func (l *Log) ConnectionProblem() string { return l.lastProblem(aboutClient) }

// exitCause returns the latest message that may explain why the server has exited.
func (l *Log) exitCause() string { return l.lastProblem(aboutClient + "|" + aboutUpstream) }

// lastProblem returns the latest fatal message that does not match a pattern, with the name of its file.
func (l *Log) lastProblem(ignored string) string {
	files := []string{l.file()}
	current, _ := os.ReadFile(l.inData("current_logfiles")) // exists only with the logging collector
	for line := range strings.Lines(string(current)) {
		if name, ok := strings.CutPrefix(strings.TrimSpace(line), "stderr "); ok {
			if !filepath.IsAbs(name) {
				name = l.inData(name)
			}
			files = append(files, name)
		}
	}
	slices.SortFunc(files, func(a, b string) int { return modified(b).Compare(modified(a)) })
	problem := regexp.MustCompile(`(?:FATAL|PANIC): +(.*)|LOG: +(.* was terminated by .*|could not bind .*)`)
	isIgnored := regexp.MustCompile(ignored).MatchString
	for _, m := range slices.Backward(problem.FindAllStringSubmatch(lastRun(files[0]), -1)) {
		if message := m[1] + m[2]; !isIgnored(message) {
			return fmt.Sprintf("%s (see %s)", message, files[0])
		}
	}
	return "the cause is unknown (see " + files[0] + ")"
}

// startMark is written to the log before each start.
const startMark = "gpcs: starting PostgreSQL\n"

// lastRun returns the end of a log file, without the messages of earlier starts.
func lastRun(name string) string {
	const size = 32 << 10
	file, err := os.Open(name)
	if err != nil {
		return ""
	}
	defer file.Close()
	_, _ = file.Seek(-size, io.SeekEnd) // fails if the file is shorter
	tail, _ := io.ReadAll(io.LimitReader(file, size))
	return string(tail[max(bytes.LastIndex(tail, []byte(startMark)), 0):])
}
