package simhost

import (
	"fmt"

	"gpcs/internal/base/paths"
	"gpcs/internal/fence/selffence"
)

// program returns the program that runs a command. gpcsd starts its own executable as the watchdog process.
func (h *Host) program(c Command) Program {
	if c.Path == "/proc/self/exe" && len(c.Args) > 0 && c.Args[0] == selffence.Command {
		return runSelfFencing
	}
	return h.programs
}

func runSelfFencing(p *Process, c Command) (string, int) {
	if err := selffence.MainOn(p, paths.Root(c.Env[paths.Env]), c.files[0], c.Args[1:]); err != nil {
		fmt.Fprintln(c.Stderr, "Error:", err)
		return "", 1
	}
	return "", 0
}
