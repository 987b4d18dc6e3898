package main

import (
	"flag"
	"fmt"
	"io"
	"strings"

	"gpcs/internal/base/version"
	"gpcs/internal/server"
)

const usage = `Usage: gpcsd [OPTION...]                    run the daemon of a cluster member
       gpcsd [-debug] remote [-port PORT]   run the daemon of a remote node
       gpcsd [-debug] qnetd [OPTION...]     run the qnetd server; see 'gpcsd qnetd -help'
       gpcsd unit start|stop COMPONENT      start or stop a component on behalf of its systemd unit

See 'man gpcsd' for details.

Options:
`

// options holds the options that precede the subcommand.
type options struct {
	debug, pcsdVersion, full, gpcsVersion bool
}

// define adds the options and the help text to flags.
func (o *options) define(flags *flag.FlagSet) {
	flags.BoolVar(&o.debug, "debug", envIsTrue("PCSD_DEBUG"), "enable debug logging (PCSD_DEBUG=true)")
	flags.BoolVar(&o.gpcsVersion, "gpcs-version", false, "print the gpcs version and exit")
	flags.BoolVar(&o.pcsdVersion, "version", false, "print the compatible pcsd version and exit")
	flags.BoolVar(&o.full, "full", false, "with -version: also print the pcsd capabilities")
	flags.Usage = func() {
		fmt.Fprint(flags.Output(), usage)
		flags.PrintDefaults()
	}
}

// printVersion prints the version that the options select, and reports whether they select one.
func (o *options) printVersion(w io.Writer) bool {
	switch {
	case o.gpcsVersion:
		fmt.Fprintln(w, "gpcsd", version.Current())
	case o.pcsdVersion:
		fmt.Fprintln(w, version.PCS)
		if o.full {
			fmt.Fprintln(w, strings.Join(server.Capabilities(), " "))
		}
	}
	return o.gpcsVersion || o.pcsdVersion
}
