package program

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"

	"gpcs/internal/console"
)

// tool is one of the stack's helper programs, which agents and scripts call
// by name; they are this program under another name.
type tool func(ctx context.Context, t *toolCall) int

// Tools lists the helper programs.
func Tools() map[string]tool {
	return map[string]tool{
		"attrd_updater": answering(attrdUpdaterOptions, attrdUpdater),
		"cibadmin":      answering(cibadminOptions, cibadmin),
		"cibsecret":     plain(cibsecretOptions, cibsecret),
		"crm_attribute": crmAttribute,
		"crm_diff":      answering(crmDiffOptions, crmDiff),
		"crm_error":     answering(crmErrorOptions, crmError),
		"crm_failcount": plain(crmFailcountOptions, crmFailcount),
		"crm_report":    crmReport,
		"crm_rule":      crmRule,
		"crm_shadow":    answering(crmShadowOptions, crmShadow),
		"crm_standby":   plain(crmStandbyOptions, crmStandby),
		"crm_ticket":    answering(crmTicketOptions, crmTicket),
		"crm_verify":    answering(crmVerifyOptions, crmVerify),
		"crmadmin":      crmadmin,
		"crm_master":    crmMaster,
		"crm_mon":       crmMon,
		"crm_node":      plain(crmNodeOptions, crmNode),
		"crm_resource":  answering(crmResourceOptions, crmResource),
		"crm_simulate":  answering(crmSimulateOptions, crmSimulate),
		"dlm_stonith":   dlmStonith,
		"iso8601":       answering(isoOptions, iso8601),
		"sbd":           sbd,
		"stonith_admin": answering(stonithAdminOptions, stonithAdmin),

		"corosync":            corosync,
		"corosync-cfgtool":    cfgtool,
		"corosync-cmapctl":    cmapctl,
		"corosync-cpgtool":    cpgtool,
		"corosync-keygen":     keygen,
		"corosync-quorumtool": quorumtool,

		"corosync-qdevice-net-certutil": qdeviceCertutil,
		"corosync-qdevice-tool":         qdeviceTool,
		"corosync-qnetd-certutil":       qnetdCertutil,
		"corosync-qnetd-tool":           qnetdTool,

		"pacemakerd": pacemakerd,

		"pacemaker-based":      stackDaemon,
		"pacemaker-controld":   stackDaemon,
		"pacemaker-fenced":     stackDaemon,
		"pacemaker-schedulerd": stackDaemon,
	}
}

// answering is a program that can print XML, see start.
func answering(options string, run func(context.Context, *answer) int) tool {
	return func(ctx context.Context, t *toolCall) int {
		a, code, done := t.start(options)
		if done {
			return code
		}
		return run(ctx, a)
	}
}

// plain is a program that prints text alone and can tell its version.
func plain(options string, run tool) tool {
	return func(ctx context.Context, t *toolCall) int {
		if err := t.parse(options); err != nil {
			return t.misused(err)
		}
		if t.has("version") {
			return t.version()
		}
		return run(ctx, t)
	}
}

// pcs carries out a command line of pcs, without the program's name, and returns
// its exit status.
type pcs func(ctx context.Context, env console.Env, argv []string) int

// Run carries out the helper program of that name; ok is false if there
// is none. The exit status is that of the program it stands for. What pcs does,
// too, the helper programs have it do.
func Run(ctx context.Context, pcs pcs, env console.Env, name string, argv []string) (status int, ok bool) {
	program, ok := Tools()[name]
	if !ok {
		return 0, false
	}
	words, err := console.ParseWords(nil)
	if err != nil {
		return exitUsage, true
	}
	out := &console.CheckedOutput{W: env.Stdout}
	env.Stdout = out
	if socket := env.Root.RemoteSocket(); listens(socket) {
		env.Socket = socket
	}
	t := &toolCall{Call: &console.Call{Env: env.Typing(name, argv), Words: words}, name: name, argv: argv, pcs: pcs}
	status = program(ctx, t)
	if t.file != nil {
		if err := t.file.Close(); err != nil && status == exitOK {
			status = t.fails(exitError, "%v", err)
		}
	}
	return out.ExitStatus(status, env.Stderr), true
}

// listens tells whether a daemon answers on a local socket.
func listens(socket string) bool {
	c, err := net.Dial("unix", socket)
	if err != nil {
		return false
	}
	return c.Close() == nil
}

// Exit statuses that the helper programs share (crm_error(8)).
const (
	exitOK           = 0
	exitError        = 1
	exitUsage        = 64
	ExitDisconnected = 102
	exitNoSuch       = 105
)

// toolCall is one call of a helper program.
type toolCall struct {
	*console.Call
	pcs   pcs
	name  string
	argv  []string
	given []toolWord // options in their order
	rest  []string   // other words

	xmlFile  string   // the document's file, where an option names it
	noShadow bool     // the document itself is meant, not the shadow copy in use
	ownFile  bool     // the caller writes the file of --output-to
	file     *os.File // where the answer goes, nil for the standard output
}

type toolWord struct{ name, value string }

// misused says what parse found wrong, if anything, and returns the exit status.
func (t *toolCall) misused(err error) int { return t.misusedAs(exitUsage, err) }

// misusedAs is misused of a program with an exit status of its own.
func (t *toolCall) misusedAs(status int, err error) int {
	if errors.Is(err, errHelp) {
		return exitOK
	}
	return t.fails(status, "%v", err)
}

// has tells whether an option was given, by its long name.
func (t *toolCall) has(long string) bool { _, ok := t.value(long); return ok }

// value returns the last value of an option.
func (t *toolCall) value(long string) (string, bool) {
	for i := len(t.given) - 1; i >= 0; i-- {
		if t.given[i].name == long {
			return t.given[i].value, true
		}
	}
	return "", false
}

// last is the last value of an option, "" if it is not given.
func (t *toolCall) last(long string) string { v, _ := t.value(long); return v }

// lastOf returns which of several options was given last, "" if none was: of the
// commands of a helper program that one counts.
func (t *toolCall) lastOf(options ...string) string {
	for _, w := range slices.Backward(t.given) {
		if slices.Contains(options, w.name) {
			return w.name
		}
	}
	return ""
}

// fails prints an error as the helper programs do and returns the status.
func (t *toolCall) fails(status int, format string, args ...any) int {
	fmt.Fprintf(t.Stderr, "%s: %s\n", t.name, fmt.Sprintf(format, args...))
	return status
}

// readStatus is look for helper programs: a file may stand for the document instead of
// the running cluster ("-" is the standard input).
func (t *toolCall) readStatus(ctx context.Context, stopped error) (*console.StatusSource, error) {
	if t.cibFile() == "" {
		return t.ReadStatus(ctx, stopped)
	}
	doc, err := t.document(ctx)
	return &console.StatusSource{Doc: doc, Now: t.Clock()}, err
}
