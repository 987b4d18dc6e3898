// Package shebang determines how to run a user-supplied script. Linux cannot execute a script without a "#!" line.
// Pacemaker starts agents with execvp(3), which runs such a script with the shell, and this package does the same.
package shebang

import (
	"bytes"
	"slices"

	"gpcs/internal/base/smallfile"
)

// Command returns the program and arguments that run the file at path.
func Command(path string, args ...string) (program string, argv []string) {
	line := firstLine(path)
	if line == nil || bytes.HasPrefix(line, []byte("#!")) || bytes.ContainsRune(line, 0) {
		return path, args
	}
	return "/bin/sh", slices.Concat([]string{path}, args)
}

// Diagnose explains why Linux cannot run a script if the cause is its encoding or its line endings. Otherwise it
// returns "".
func Diagnose(path string) string {
	line := firstLine(path)
	switch {
	case bytes.HasPrefix(line, []byte("\xff\xfe")) || bytes.HasPrefix(line, []byte("\xfe\xff")):
		return "the file is encoded in UTF-16. Save it as UTF-8"
	case bytes.HasPrefix(line, []byte("#!")) && bytes.HasSuffix(line, []byte("\r")):
		return "the file has Windows line endings, so its #! line is invalid. Save it with Unix line endings"
	}
	return ""
}

// firstLine returns the first line of a file, truncated to 256 bytes. It returns nil if the file is empty or
// unreadable.
func firstLine(path string) []byte {
	const maxLength = 256 // the kernel also reads only this many bytes of a #! line
	head, _ := smallfile.Read(path)
	if len(head) == 0 {
		return nil
	}
	line, _, _ := bytes.Cut(head[:min(len(head), maxLength)], []byte("\n"))
	return line
}
