// Package opt defines the options of pcs. A command lists the options that it
// accepts in its declaration, and the parser recognizes every option that some
// command lists.
//
// An option whose meaning depends on the command has no help text here. The
// command supplies it with WithHelp.
package opt

import (
	"slices"

	"gpcs/internal/base/getopt"
)

// Option is a command-line option with its documentation.
type Option struct {
	getopt.Option
	Value string // placeholder for the value in help, such as "file"
	Help  string
	// LocalOnly is true if gpcsd must not accept the option when it runs a
	// command as root for another user. Such an option names a file, or reveals secrets.
	LocalOnly bool
}

// WithHelp returns a copy of the option with the help text for one command.
func (o Option) WithHelp(text string) Option {
	o.Help = text
	return o
}

// Ignored returns a copy of the option for a command that accepts it only because pcs does.
func (o Option) Ignored() Option {
	return o.WithHelp("Accepted for compatibility with pcs. Has no effect.")
}

// Synopsis returns the option as help shows it, such as "--wait[=<seconds>]".
func (o Option) Synopsis() string {
	text := o.Name()
	if o.Short != 0 && o.Long != "" {
		text += ", --" + o.Long
	}
	switch o.Kind {
	case getopt.RequiredValue:
		return text + " <" + o.Value + ">"
	case getopt.OptionalValue:
		return text + "[=<" + o.Value + ">]"
	}
	return text
}

// List is a list of options.
type List []Option

// Names returns the names of the options, such as "-f" and "--force".
func (l List) Names() []string {
	names := make([]string, len(l))
	for i, o := range l {
		names[i] = o.Name()
	}
	return names
}

// Find returns the option with the given name.
func (l List) Find(name string) (Option, bool) {
	i := slices.IndexFunc(l, func(o Option) bool { return o.Name() == name })
	if i < 0 {
		return Option{}, false
	}
	return l[i], true
}

// Syntax returns the getopt definitions of the options.
func (l List) Syntax() []getopt.Option {
	syntax := make([]getopt.Option, len(l))
	for i, o := range l {
		syntax[i] = o.Option
	}
	return syntax
}

func flag(name string) Option { return Option{Option: getopt.Option{Long: name}} }

func valued(name, value string) Option {
	return Option{Option: getopt.Option{Long: name, Kind: getopt.RequiredValue}, Value: value}
}

func short(letter byte, value string) Option {
	return Option{Option: getopt.Option{Short: letter, Kind: getopt.RequiredValue}, Value: value}
}

// exact disables abbreviation. Use it for every new option: otherwise an
// abbreviation that scripts use can become ambiguous.
func (o Option) exact() Option {
	o.Exact = true
	return o
}

func (o Option) localOnly() Option {
	o.LocalOnly = true
	return o
}

// Global lists the options that every command accepts.
var Global = List{Help, FullHelp, Version, Debug, Reason}

// The global options.
var (
	Help     = Option{Option: getopt.Option{Long: "help", Short: 'h'}, Help: "Show the help of the command."}
	FullHelp = flag("fullhelp").WithHelp("Show the help of all commands.")
	Version  = flag("version").WithHelp("Print the compatible pcs version. With --full, also print its capabilities.")
	Debug    = flag("debug").localOnly().WithHelp("Print the requests that are sent to nodes, and the responses.")
	Reason   = valued("reason", "text").exact().WithHelp("Record this reason with the change in the cluster history.")
)

// Options that name a file.
var (
	File         = short('f', "file").localOnly().WithHelp("Use the CIB in this file instead of the live cluster.")
	CorosyncConf = valued("corosync_conf", "file").localOnly().WithHelp("Use this file instead of the cluster's corosync.conf.")
	BoothConf    = valued("booth-conf", "file").localOnly().WithHelp("Use this booth configuration file. Requires --booth-key.")
	BoothKey     = valued("booth-key", "file").localOnly().WithHelp("Use this booth key file. Requires --booth-conf.")
	Token        = valued("token", "file").localOnly().WithHelp("Store the token from this file instead of logging in.")
)

// Options that mean the same in most commands.
var (
	AgentValidation      = flag("agent-validation").WithHelp("Fail if the agent's own validation rejects the options. The default is a warning.")
	Disabled             = flag("disabled").WithHelp("Set target-role=Stopped, so that the cluster does not start the resource.")
	HideInactive         = flag("hide-inactive").WithHelp("Omit resources that are not running.")
	IfNotExists          = flag("if-not-exists").WithHelp("Succeed without a change if the element already exists as specified.")
	NoDefaultOps         = flag("no-default-ops").WithHelp("Do not add the agent's default operations, except for monitors.")
	NoDesc               = flag("nodesc").WithHelp("Print only the names.")
	NoStop               = flag("no-stop").WithHelp("Do not stop the resources first. They may keep running unmanaged.")
	NoStrict             = flag("no-strict").WithHelp("Allow other resources to move, but not to stop or be demoted.")
	NoWatchdogValidation = flag("no-watchdog-validation").WithHelp("Do not check that the watchdog device is usable.")
	OutputFormat         = valued("output-format", "format").WithHelp("Print text (the default), cmd (pcs commands) or json.")
	Fix                  = flag("fix").exact().WithHelp("Apply the non-disruptive repairs, then run the checks again.")
	HTML                 = valued("html", "file").exact().localOnly()
	Ignore               = valued("ignore", "findings").exact().WithHelp("Omit these comma-separated findings from this run.")
	Accept               = valued("accept", "findings").exact().WithHelp("Record in the cluster that these comma-separated findings are accepted.")
	SkipAgents           = flag("skip-agents").exact().WithHelp("Do not run resource agents to check that the nodes are ready.")
	Unaccept             = valued("unaccept", "findings").exact().WithHelp("Report these accepted findings again.")
	Password             = short('p', "password").WithHelp("Log in with this password instead of prompting for it.")
	Promoted             = flag("promoted").WithHelp("Apply only to the promoted role of a promotable clone.")
	RequestTimeout       = valued("request-timeout", "seconds").WithHelp("Wait at most this long for a node to respond.")
	ShowSecrets          = flag("show-secrets").localOnly().WithHelp("Show the values of secret options.")
	SkipOffline          = flag("skip-offline").WithHelp("Continue even if some nodes are unreachable.")
	Username             = short('u', "user").WithHelp("Log in as this user instead of prompting for a name.")
	Yes                  = flag("yes").WithHelp("Do not prompt for confirmation.")

	BoothName       = Name.WithHelp("Use this booth instance instead of 'booth'.")
	ConfigScope     = Config.WithHelp("Same as scope=configuration: omit the status section.")
	ForceAsYes      = Force.WithHelp("Deprecated. Use --yes.")
	ForceValidation = Force.WithHelp("Allow options that fail validation.")
	ForceConstraint = Force.WithHelp(
		"Allow duplicate constraints, unknown options, and resources inside a clone or bundle.")
	TextOrJSON = OutputFormat.WithHelp("Print text (the default) or json.")
	Wait       = Option{Option: getopt.Option{Long: "wait", Kind: getopt.OptionalValue}, Value: "seconds",
		Help: "Wait until the cluster has applied the change. The default timeout is one hour."}
)

// Options whose meaning depends on the command.
var (
	Abort           = flag("abort").exact()
	After           = valued("after", "id")
	All             = flag("all")
	AutoDelete      = flag("autodelete")
	Before          = valued("before", "id")
	Brief           = flag("brief")
	Config          = flag("config")
	Confirm         = flag("confirm").exact()
	ConfirmWithin   = valued("confirm-within", "time").exact()
	Corosync        = flag("corosync")
	Defaults        = flag("defaults")
	Enable          = flag("enable")
	Expired         = flag("expired")
	Follow          = flag("follow").exact()
	Force           = flag("force")
	Fast            = flag("fast").exact()
	From            = valued("from", "time")
	Full            = flag("full")
	Future          = flag("future")
	Group           = valued("group", "group id")
	Kind            = valued("kind", "kind").exact()
	Local           = flag("local")
	Monitor         = flag("monitor")
	Name            = valued("name", "name")
	NoClusterUUID   = flag("no-cluster-uuid")
	NoExpireCheck   = flag("no-expire-check")
	NoFast          = flag("no-fast").exact()
	NoKeysSync      = flag("no-keys-sync")
	Node            = valued("node", "node")
	Off             = flag("off")
	Overwrite       = flag("overwrite")
	Pacemaker       = flag("pacemaker")
	Prune           = flag("prune").exact()
	Quiet           = flag("quiet")
	Resource        = valued("resource", "resource id").exact()
	Resume          = flag("resume").exact()
	Rolling         = flag("rolling").exact()
	Safe            = flag("safe")
	Simulate        = flag("simulate")
	Since           = valued("since", "time").exact()
	Start           = flag("start")
	Status          = flag("status").exact()
	StepTimeout     = valued("step-timeout", "time").exact()
	Strict          = flag("strict")
	To              = valued("to", "time")
	Until           = valued("until", "time").exact()
	Update          = valued("update", "command").exact()
	User            = valued("user", "user").exact()
	Verify          = flag("verify")
	WatchdogTimeout = valued("watchdog-timeout", "time").exact()
	Witness         = valued("witness", "host").exact()
)

// Legacy lists the options that no command accepts but that are still parsed,
// because commands in the syntax of an older pcs contain them.
var Legacy = List{flag("master"), flag("interactive")}
