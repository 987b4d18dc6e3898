package paths

// Paths of the gpcs executables. They are the same on a host and in a container that runs the remote node daemon.
const (
	DaemonProgram = "/usr/sbin/gpcsd"
	ToolProgram   = "/usr/sbin/gpcs"
)

// HostAgents is where the host's OCF agents and their libraries are mounted in a container that runs the remote node
// daemon. They are available in addition to the agents of the image.
const HostAgents = "/usr/libexec/gpcs/ocf"

// InitEnvironment returns the path of the environment file for the daemon that runs as process 1 in a container.
func (r Root) InitEnvironment() string { return r.Join("/etc/pacemaker/pcmk-init.env") }

// InitLog returns the path of the daemon's log file in a container.
func (r Root) InitLog() string { return r.Join("/var/log/pcmk-init.log") }
