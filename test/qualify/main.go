// Command qualify runs every test suite on the current commit, one after the other, and writes a table of the results.
// `make qualify` runs it in the top directory of the repository.
//
// Usage:
//
//	qualify [-list] [SUITE...]
//
// Without a SUITE, it continues an interrupted run of this commit. If there is none, it runs each suite that has no
// result for this commit. With SUITEs, it runs those, even if they have a result, and keeps the other rows of the table.
// The option -list prints the suites and their commands, and runs nothing.
//
// The table, the state and the logs are in dist/qualify. The exit status is 0 only if all suites have passed, or all
// that were named.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

func main() {
	list := flag.Bool("list", false, "print the suites and their commands, and run nothing")
	flag.Parse()
	suites := allSuites(os.Getenv("GPCS_STACK_ROOT"), os.Getenv("ROLES"))
	if *list {
		for _, s := range suites {
			fmt.Printf("%-28s %s\n", s.name, strings.Join(s.command, " "))
		}
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	r := runner{repository: ".", suites: suites, out: os.Stdout}
	if err := r.run(ctx, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "qualify:", err)
		os.Exit(1)
	}
}
