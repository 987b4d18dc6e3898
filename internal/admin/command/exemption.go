package command

// Exemptions gives the reasons why a command that changes something has no plan, no API request or no entry in the
// history. Each reason is a clause that can follow "because". test/checks/arch requires one for everything that is missing.
type Exemptions struct {
	Plan    string // "pcs plan" prints it
	API     string
	History string
}

// ExemptFromAll returns the exemptions of a command that lacks all three for one reason.
func ExemptFromAll(reason string) Exemptions { return Exemptions{reason, reason, reason} }

// The exemptions that several commands share.
var (
	// LocalFiles is for a command that root uses to edit files on one host.
	LocalFiles = ExemptFromAll("it changes only files on this host")
	// LocalService is for a command that manages a booth daemon or a qnetd server.
	LocalService = ExemptFromAll("it manages a service on this host, which need not be in a cluster")
	// LocalCredentials is for a command that changes who can log in to one daemon, and that has an API route.
	LocalCredentials = Exemptions{Plan: localCredentials, History: localCredentials}
	// WhileStopped is for a command that requires a stopped cluster.
	WhileStopped = Exemptions{History: "it requires a stopped cluster, and only cluster services write the history"}
)

const localCredentials = "it changes only the credentials of this node's daemon"
