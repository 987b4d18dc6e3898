package update

import (
	"bytes"
	"os"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/paths"
)

const (
	// maxLogBytes is the maximum size of the output in the log. If there is more, the older half is dropped.
	maxLogBytes = 4 << 20
	// maxTailLines and maxTailBytes limit the output that the API returns.
	maxTailLines = 40
	maxTailBytes = 8 << 10

	droppedNotice = "[earlier output was dropped]\n"
)

// logHeader returns the first line of the log, which names the job that has written the output.
func logHeader(job string) string { return "Update of the rolling reboot " + job + "\n" }

// logWriter keeps the latest output of an update in memory and in the log. It ignores errors of the disk, which must
// not interrupt the update. It is not safe for concurrent use.
type logWriter struct {
	file    *os.File // nil if the log could not be created; its methods then return an error
	header  string
	content []byte // the output, without the header
}

func createLog(root paths.Root, job string) *logWriter {
	w := &logWriter{header: logHeader(job)}
	_ = os.Remove(root.Join(api.UpdateLog)) // an existing file would keep its mode
	w.file, _ = os.OpenFile(root.Join(api.UpdateLog), os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o600)
	_, _ = w.file.WriteString(w.header)
	return w
}

// Write implements io.Writer. It never fails.
func (w *logWriter) Write(p []byte) (int, error) {
	w.content = append(w.content, p...)
	if len(w.content) <= maxLogBytes {
		_, _ = w.file.Write(p)
		return len(p), nil
	}
	w.content = slices.Concat([]byte(droppedNotice), w.content[len(w.content)-maxLogBytes/2:])
	_ = w.file.Truncate(int64(len(w.header)))
	_, _ = w.file.Write(w.content)
	return len(p), nil
}

func (w *logWriter) close() { _ = w.file.Close() }

// readLogTail returns the last lines of the log, or "" if it is unreadable or belongs to another job.
func readLogTail(root paths.Root, job string) string {
	data, err := bounded.ReadFile(root.Join(api.UpdateLog), 2*maxLogBytes)
	output, isOfJob := bytes.CutPrefix(data, []byte(logHeader(job)))
	if err != nil || !isOfJob {
		return ""
	}
	return lastLines(output)
}

// lastLines returns the end of some output as valid UTF-8. Of a line that a progress bar has overwritten, it keeps the
// last version.
func lastLines(output []byte) string {
	text := strings.ToValidUTF8(string(output[max(0, len(output)-maxTailBytes):]), "?")
	lines := strings.Split(strings.TrimRight(text, "\r\n"), "\n")
	lines = lines[max(0, len(lines)-maxTailLines):]
	for i, line := range lines {
		line = strings.TrimRight(line, "\r")
		lines[i] = line[strings.LastIndexByte(line, '\r')+1:]
	}
	return strings.Join(lines, "\n")
}
