package runner

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/base/smallfile"
)

// Agents write to files rather than pipes, because a service that an agent starts inherits its descriptors. With a
// pipe, the service would block the wait for the agent and would get SIGPIPE when this daemon exits. The files are in
// /run/gpcs/agents, one pair for each resource and action, and are truncated before each run.

const (
	// outputTailSize is the number of bytes kept from the end of an agent's output.
	outputTailSize = 8 << 10
	// maxOutput is the size at which an output file is truncated while the agent runs, and when it has exited.
	maxOutput = 4 << 20
	// reasonPrefix marks an agent's exit reason (OCF_EXIT_REASON_PREFIX).
	reasonPrefix = "ocf-exit-reason:"
)

func (r *Runner) outputDir() string { return filepath.Join(r.opts.Root.RunDir(), "agents") }

func (r *Runner) outputBase(rsc, action string) string {
	return filepath.Join(r.outputDir(), fileName(rsc)+"."+fileName(action))
}

type output struct {
	out, err *os.File
}

func (r *Runner) openOutput(c command) (*output, error) {
	base := r.outputBase(c.rsc, c.action)
	open := func(suffix string) (*os.File, error) {
		if c.silent {
			return os.OpenFile(os.DevNull, os.O_RDWR, 0)
		}
		return smallfile.Open(base+suffix, os.O_RDWR|os.O_CREATE|os.O_TRUNC|os.O_APPEND, 0o600)
	}
	out, err := open(".out")
	if err != nil {
		return nil, fmt.Errorf("open agent output file: %w", err)
	}
	errs, err := open(".err")
	if err != nil {
		out.Close()
		return nil, fmt.Errorf("open agent output file: %w", err)
	}
	return &output{out, errs}, nil
}

// truncateIfLarge empties the files that are larger than maxOutput.
func (o *output) truncateIfLarge() {
	for _, f := range []*os.File{o.out, o.err} {
		if st, err := f.Stat(); err == nil && st.Size() > maxOutput {
			_ = f.Truncate(0)
		}
	}
}

func (o *output) close() {
	o.out.Close()
	o.err.Close()
}

// tail returns at most the last outputTailSize bytes of f, starting at a line boundary if possible.
func tail(f *os.File) string {
	st, err := f.Stat()
	if err != nil {
		return ""
	}
	from := max(0, st.Size()-outputTailSize)
	buf := make([]byte, st.Size()-from)
	n, err := f.ReadAt(buf, from)
	if err != nil && !errors.Is(err, io.EOF) {
		return ""
	}
	text := string(buf[:n])
	if from > 0 {
		if _, rest, ok := strings.Cut(text, "\n"); ok {
			text = rest
		}
	}
	return strings.ToValidUTF8(text, "?")
}

func exitReason(stderr string) string {
	i := strings.LastIndex(stderr, reasonPrefix)
	if i < 0 {
		return ""
	}
	line, _, _ := strings.Cut(stderr[i+len(reasonPrefix):], "\n")
	return strings.TrimSpace(line)
}
