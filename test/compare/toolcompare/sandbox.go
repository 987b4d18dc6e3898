package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"gpcs/internal/base/paths"
)

const (
	// scratchEnv is the environment variable that makes this program run as a sandbox. Its value is the directory on
	// which to mount the overlay.
	scratchEnv = "TOOLCOMPARE_SCRATCH"

	// These paths are inside the overlay.
	gpcsDir       = "/opt/gpcs"
	workDir       = "/work"
	agentStateDir = "/run/resource-agents"

	realPath = "/usr/sbin:/usr/bin:/sbin:/bin"
	gpcsPath = gpcsDir + ":" + realPath
)

// sandbox is a child process that runs one request at a time, in its own namespaces and on its own overlay.
type sandbox struct {
	cmd     *exec.Cmd
	in      io.WriteCloser
	out     *json.Decoder
	scratch string
}

// startSandbox starts a sandbox on an overlay of root, with the gpcs binary installed in gpcsDir.
func startSandbox(root, gpcs string) (*sandbox, error) {
	scratch, err := os.MkdirTemp("", "toolcompare")
	if err != nil {
		return nil, err
	}
	cmd := exec.Command("/proc/self/exe", root, gpcs)
	cmd.Env, cmd.Stderr = append(os.Environ(), scratchEnv+"="+scratch), os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Unshareflags: syscall.CLONE_NEWNS,
		Cloneflags:   syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC | syscall.CLONE_NEWPID,
	}
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err = errors.Join(inErr, outErr); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create namespaces (this needs root): %w", err), os.Remove(scratch))
	}
	return &sandbox{cmd, in, json.NewDecoder(out), scratch}, nil
}

// run sends a request to the sandbox and waits for the result.
func (s *sandbox) run(req request) (res result, err error) {
	if err = json.NewEncoder(s.in).Encode(req); err == nil {
		err = s.out.Decode(&res)
	}
	if err != nil {
		return res, fmt.Errorf("run %s in the sandbox: %w", req.Command, err)
	}
	return res, nil
}

// close terminates the sandbox, and with it all processes that its calls left behind.
func (s *sandbox) close() error { return errors.Join(s.in.Close(), s.cmd.Wait(), os.Remove(s.scratch)) }

// serveSandbox is the main function of a sandbox. It runs the requests on standard input.
func serveSandbox(scratch, root, gpcs string) error {
	if err := enterOverlay(scratch, root, gpcs); err != nil {
		return err
	}
	for in := json.NewDecoder(os.Stdin); in.More(); {
		var req request
		if err := in.Decode(&req); err != nil {
			return err
		}
		res, err := req.run()
		if err != nil {
			return err
		}
		if err := json.NewEncoder(os.Stdout).Encode(res); err != nil {
			return err
		}
	}
	return nil
}

// overlayScript mounts an overlay of $2 on $1/root, and the gpcs binary $3 in it.
const overlayScript = `set -e
mount -t tmpfs tmpfs "$1"; mkdir "$1/upper" "$1/work" "$1/root"; root=$1/root
mount -t overlay overlay -o "lowerdir=$2,upperdir=$1/upper,workdir=$1/work" "$root"
mkdir -p "$root` + gpcsDir + `"; touch "$root` + gpcsDir + `/gpcs"
mount --bind -o ro "$3" "$root` + gpcsDir + `/gpcs"
mount -t proc proc "$root/proc"; mount -t tmpfs tmpfs "$root/dev"; mkdir "$root/dev/shm"
for device in null zero urandom; do cp -a /dev/$device "$root/dev/"; done
ln -s /proc/self/fd "$root/dev/fd"; ln -s fd/2 "$root/dev/stderr"`

// enterOverlay makes a writable overlay of root the root directory of this process.
func enterOverlay(scratch, root, gpcs string) error {
	out, err := exec.Command("sh", "-c", overlayScript, "sh", scratch, root, gpcs).CombinedOutput()
	if err != nil {
		return fmt.Errorf("mount overlay of %s: %w: %s", root, err, out)
	}
	err = errors.Join(syscall.Sethostname([]byte("node1")), syscall.Chroot(filepath.Join(scratch, "root")), os.Chdir("/"))
	if err == nil { // without a trace of gpcsd, gpcs would take this for a Pacemaker host, and be read-only
		err = os.MkdirAll(paths.Root("/").RunDir(), 0o755)
	}
	for _, name := range paths.Tools() {
		if err == nil {
			err = os.Symlink("gpcs", filepath.Join(gpcsDir, name))
		}
	}
	return err
}
