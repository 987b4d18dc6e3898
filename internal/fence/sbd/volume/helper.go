package volume

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/launch"
)

// HelperCommand is the first argument with which a helper process is started. The second
// is the disk's path.
const HelperCommand = "disk-io"

var useHelpers atomic.Bool

// UseHelpers makes Open start a helper process that does the disk's I/O. A thread that waits for a hung disk cannot be
// killed, and would keep a daemon from being restarted. The program must call ServeHelper if it is started with
// HelperCommand. Create and CheckUsable are not available on such volumes.
func UseHelpers() { useHelpers.Store(true) }

// response is a helper's reply to a request. The helper also sends one after it has opened the disk.
type response struct {
	SectorSize int
	Data       []byte
	Error      string
}

// helper is the parent's connection to a helper process.
type helper struct {
	socket    *os.File // the helper's standard input and output
	responses *json.Decoder
}

func startHelper(path string) (*helper, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), "helper"), os.NewFile(uintptr(pair[1]), "daemon")
	defer theirs.Close()
	cmd := &launch.Cmd{
		Path:   "/proc/self/exe",
		Args:   []string{"gpcsd-disk", HelperCommand, path},
		Stdin:  theirs,
		Stdout: theirs,
	}
	if err := cmd.Start(context.Background()); err != nil {
		ours.Close()
		return nil, err
	}
	go func() { _ = cmd.Wait(context.Background()) }() // failures are reported in responses
	return &helper{socket: ours, responses: json.NewDecoder(ours)}, nil
}

// openInHelper starts a helper, and waits until it has opened the disk.
func openInHelper(path string) (*Volume, error) {
	h, err := startHelper(path)
	if err != nil {
		return nil, fmt.Errorf("start disk helper: %w", err)
	}
	opened, err := h.receive()
	if err != nil {
		_ = h.close()
		return nil, err
	}
	return &Volume{SectorSize: opened.SectorSize, path: path, helper: h}, nil
}

// call sends a request and waits for its response, without a timeout.
func (h *helper) call(r request) (response, error) {
	if err := json.NewEncoder(h.socket).Encode(r); err != nil {
		return response{}, fmt.Errorf("send to disk helper: %w", err)
	}
	return h.receive()
}

func (h *helper) receive() (r response, err error) {
	if err := h.responses.Decode(&r); err != nil {
		return r, fmt.Errorf("receive from disk helper: %w", err)
	}
	if r.Error != "" {
		return r, errors.New(r.Error)
	}
	return r, nil
}

// close tells the helper to exit, and does not wait for it.
func (h *helper) close() error { return h.socket.Close() }

// ServeHelper opens a disk and executes requests until the input ends.
func ServeHelper(path string, in io.Reader, out io.Writer) {
	_ = os.WriteFile("/proc/self/comm", []byte("gpcsd-disk"), 0) // cosmetic
	requests, responses := json.NewDecoder(in), json.NewEncoder(out)
	v, err := open(path)
	if err != nil {
		_ = responses.Encode(response{Error: err.Error()}) // the parent may be gone
		return
	}
	defer v.Close()
	next := response{SectorSize: v.SectorSize}
	for {
		if err := responses.Encode(next); err != nil {
			return
		}
		var r request
		if err := requests.Decode(&r); err != nil {
			return // the parent has closed the volume, or has exited
		}
		data, err := v.transfer(r)
		next = response{Data: data}
		if err != nil {
			next.Error = err.Error()
		}
	}
}
