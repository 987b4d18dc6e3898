package command

import (
	"strings"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
)

// Descriptor declares a command: its syntax and help in the CLI, and its names and parameters in the APIs. Option
// parsing, help, completion, the manual page, "pcs plan" and the authorization of /run_pcs are derived from it.
//
// The descriptor of a request type is registered with Declare, and its Syntax and API are bound to the fields of one
// request. The CLI's parser, the command line in the history, the API's decoder and the forms of the web UI are then
// derived from it too. A command group, or a command without a request type, passes its descriptor to package
// cli/subcommand instead.
type Descriptor struct {
	// Name is the command without "pcs", such as "tag create". Aliases are further places in the command tree.
	//
	// If the descriptor of a request type has a name, the CLI creates a subcommand that parses its arguments and runs
	// the request. If it must also prompt or print, package cli registers a front end for the request type.
	Name    string
	Aliases []string
	// Synonym is a second form of the last word of Name. Printed command lines use it if PrintSynonym is true.
	Synonym      string
	PrintSynonym bool
	// Usage is the syntax after the name, as help shows it.
	Usage string
	// Summary is one sentence. Details explains the arguments and the consequences.
	Summary, Details string
	// Examples holds, in shell syntax, what follows the name in each example.
	Examples []string
	// Permission is required of CLI users other than root. For /run_pcs requests, gpcsd checks this field. Otherwise,
	// each API route that the command calls checks its own permission. A command that needs auth.Grant and edits the
	// CIB needs auth.Write too. auth.Super is for commands that use files which only root can access, including the
	// tokens for other nodes.
	Permission auth.Level
	Plan       PlanMode
	Delegate   Delegation

	// ReadOnly is true if the command changes nothing, except for output files. The permission auth.Read implies it.
	// Any other command must have a plan, an API request and an entry in the history, or a reason in Exempt.
	ReadOnly bool
	// Via lists the API commands or routes that make the same change, if API is empty.
	Via    []string
	Exempt Exemptions

	// Default makes this the subcommand that its group runs if none is named.
	Default bool
	// Hidden omits the command from help and completion.
	Hidden bool
	// ReplacedBy names the successor of a deprecated command, without "pcs". It takes the place of Summary.
	// The command is hidden and prints a deprecation warning.
	ReplacedBy string
	// NotInPcs omits the command from completion if the program is invoked as pcs.
	NotInPcs bool
	// SharedUsage makes all subcommands print the usage line of this group.
	SharedUsage bool
	// Prose is true if the text output is for people and does not imitate pcs. On a terminal, long lines are broken.
	Prose bool
	// WrapsCommand is true if the arguments are another command, which checks the options.
	WrapsCommand bool
	// DeniedStatus is the exit status if gpcsd refuses to run the command for the caller. The default is 1.
	DeniedStatus int
	// InsteadOfFile is a sentence that says what to do instead of using the option -f, if the command does not accept it.
	InsteadOfFile string

	// Fixed holds the field values that distinguish this command from the others of the same request type.
	Fixed []Setting
	// Syntax lists the arguments in order, followed by the options in the order in which help shows them.
	Syntax Syntax
	// WrongCount is the error message for a wrong number of arguments. The default is to print the usage.
	WrongCount string
	// Form returns the keywords that may follow the first FormAt arguments, for completion.
	Form   func(*Input) grammar.Form
	FormAt int
	// Print returns the command line of a request type that has no Name of its own, or that Syntax cannot express.
	Print func() Line

	API []API
}

// LocalPermission returns the permission that gpcsd requires before it runs the command with these arguments.
func (d *Descriptor) LocalPermission(args []string) auth.Level {
	if d.Delegate == ToNamedNodes && len(args) > 0 {
		return auth.None
	}
	return d.Permission
}

// Setting is a value that a field has in all requests of a command.
type Setting struct {
	apply func()
	holds func() bool
}

// Fixed returns the Fixed list of a command in whose requests field has the given value.
func Fixed[T comparable](field *T, value T, more ...Setting) []Setting {
	return append(more, Setting{func() { *field = value }, func() bool { return *field == value }})
}

// API declares a command of the APIs.
type API struct {
	Name   string     // the name in API v2 and the native API, such as "acl.create_role"
	PathV1 string     // the path in API v1; empty if API v1 does not have the command
	OnlyV1 bool       // API v2 and the native API do not have the command
	Need   auth.Level // the pcsd permission that running the command requires
	// NeedsWholeCIB is true if the command is refused to callers to whom CIB ACLs apply.
	NeedsWholeCIB bool
	// PlanContactsHosts is true if a plan resolves or contacts hosts that the caller names. Planning then requires the
	// permission in Need.
	PlanContactsHosts bool
	// PlanReadsRootFiles is true if a plan shows content of files that only root can read. Planning then requires the
	// permission in Need.
	PlanReadsRootFiles bool
	// InDaemon is true if gpcsd runs the request itself instead of sending it to a worker. The request is then a
	// DaemonCall or a DaemonRollout, and the command cannot be planned.
	InDaemon bool
	// Params lists the parameters in the order in which forms show them.
	Params []param.Param
	// Request, if not nil, returns the request to run instead of the one to which the descriptor is bound.
	Request func() Request
}

// NewAPI returns a command of API v2 and the native API.
func NewAPI(name string, need auth.Level, params ...param.Param) API {
	return API{Name: name, Need: need, Params: params}
}

// PathV1 returns the path that API v1 derives from the name of a command.
func PathV1(name string) string {
	return strings.Map(func(r rune) rune {
		if r == '.' || r == '_' {
			return '-'
		}
		return r
	}, name) + "/v1"
}

// InV1 adds the command to API v1.
func (a API) InV1() API {
	a.PathV1 = PathV1(a.Name)
	return a
}

// OnlyInV1 moves the command to API v1.
func (a API) OnlyInV1() API {
	a.OnlyV1 = true
	return a.InV1()
}

// RunInDaemon makes gpcsd run the command itself. All such commands come from pcsd, so it also adds the command to API v1.
func (a API) RunInDaemon() API {
	a.InDaemon = true
	return a.InV1()
}

// RequireWholeCIB sets NeedsWholeCIB.
func (a API) RequireWholeCIB() API {
	a.NeedsWholeCIB = true
	return a
}

// ContactsHosts sets PlanContactsHosts.
func (a API) ContactsHosts() API {
	a.PlanContactsHosts = true
	return a
}

// ReadsRootFiles sets PlanReadsRootFiles.
func (a API) ReadsRootFiles() API {
	a.PlanReadsRootFiles = true
	return a
}

// PlanMode is the set of ways in which "pcs plan" can preview a command. The zero value means that the command cannot
// be previewed.
type PlanMode int

const (
	// PlanCIB runs the command on a copy of the CIB, because the command only
	// reads or edits the CIB. "pcs apply" accepts only these commands.
	PlanCIB PlanMode = 1 << iota
	// PlanEffects simulates the command's effects on the cluster, using a copy of the CIB.
	PlanEffects
	// PlanNodes lists the steps that the command would run on each node. If PlanEffects is also set, PlanNodes applies
	// only while the cluster is stopped.
	PlanNodes
)

// Delegation specifies whether gpcsd runs a command as root on behalf of a user who cannot read the tokens for other
// nodes. The zero value means that gpcsd refuses to run the command.
type Delegation int

const (
	// ToDaemon lets gpcsd run the command for a caller who has the required permission.
	ToDaemon Delegation = iota + 1
	// ToNamedNodes is like ToDaemon, but for a command whose arguments are node
	// names. If there are any, those nodes check the permission instead of this one.
	ToNamedNodes
)
