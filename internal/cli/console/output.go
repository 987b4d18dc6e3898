package console

import (
	"fmt"
	"io"
	"strings"
	"sync"
)

// Print writes text and a newline to standard output. It writes nothing if text is empty.
func (c *Call) Print(text string) {
	if text != "" {
		fmt.Fprintln(c.Stdout, text)
	}
}

// PrintLines writes lines to standard output. It writes nothing if there are none.
func (c *Call) PrintLines(lines []string) {
	if text := strings.Join(lines, "\n"); text != "" {
		fmt.Fprintln(c.Stdout, text)
	}
}

// OutputFormat returns the validated value of --output-format. See command.Input.
func (c *Call) OutputFormat() (string, error) { return c.Input().OutputFormat() }

// FormerName returns the deprecation warning for old, the name that pcs 0.9 would have given to the promotable clone
// id.
func FormerName(old, id string) string {
	return fmt.Sprintf("'%s' is the name that an older pcs would use for the promotable clone '%s'", old, id)
}

// CheckedOutput wraps standard output and remembers the first write error. This lets a command such as "cibadmin -Q
// >backup.xml" fail if the disk is full, instead of leaving a truncated backup unnoticed.
type CheckedOutput struct {
	W  io.Writer
	mu sync.Mutex
	// err is the first write error. It is guarded by mu.
	err error
}

func (d *CheckedOutput) Write(data []byte) (int, error) {
	n, err := d.W.Write(data)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err == nil {
		d.err = err
	}
	return n, err
}

// WriteBinary writes data that is not text to the standard output. It bypasses the escaping of control characters.
func (c *Call) WriteBinary(data []byte) error {
	_, err := UnwrapWriter(c.Stdout).Write(data)
	return err
}

// ExitStatus returns the status with which the program should exit. If status is 0 but a write has failed, it prints an
// error to stderr and returns 1.
func (d *CheckedOutput) ExitStatus(status int, stderr io.Writer) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err == nil || status != 0 {
		return status
	}
	fmt.Fprintf(stderr, "Error: unable to write the complete output: %s\n", SystemReason(d.err))
	return 1
}
