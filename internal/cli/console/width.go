package console

import (
	"io"

	"golang.org/x/term"

	"gpcs/internal/base/report"
	"gpcs/internal/base/wrap"
)

// Columns returns the width of the terminal that w writes to. It returns 0 if w is not a terminal, or if the terminal
// does not know its size.
func Columns(w io.Writer) int {
	fd, ok := TerminalOf(UnwrapWriter(w))
	if !ok {
		return 0
	}
	columns, _, err := term.GetSize(fd)
	if err != nil {
		return 0
	}
	return columns
}

// FitTerminal returns a writer that breaks long lines as wrap.Text does. It returns w itself if w is not a terminal,
// because scripts parse the output. The writer does not buffer, so each Write should contain whole lines.
func FitTerminal(w io.Writer) io.Writer {
	if _, done := w.(*fittedWriter); done || Columns(w) == 0 {
		return w
	}
	return &fittedWriter{w}
}

type fittedWriter struct{ w io.Writer }

func (f *fittedWriter) Write(data []byte) (int, error) {
	if _, err := io.WriteString(f.w, wrap.Text(string(data), Columns(f.w))); err != nil {
		return 0, err
	}
	return len(data), nil
}

// Advise is like Report, but for warnings that pcs does not have. On a terminal, it breaks their long lines.
func (c *Call) Advise(warnings ...report.Report) {
	stderr := c.Stderr
	defer func() { c.Stderr = stderr }()
	c.Stderr = FitTerminal(stderr)
	c.Report(warnings...)
	for _, w := range warnings {
		c.warned = append(c.warned, w.Text)
	}
}
