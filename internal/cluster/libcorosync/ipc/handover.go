package ipc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/launch"
)

// During a daemon restart, a separate holder process keeps the client sockets open. The next daemon retrieves them from
// that process over a Unix socket.

// holdTimeout is how long the holder process waits for the next daemon. After that, the node is no longer a cluster
// member, and the clients must be disconnected so that they notice.
const holdTimeout = 30 * time.Second

// filesPerMessage is the number of descriptors passed in one message. The kernel's limit is 253.
const filesPerMessage = 200

// HandOver starts the holder process for the sockets in list. It re-executes this program with the given arguments,
// followed by the number of sockets. The arguments must make the program call Hold.
func HandOver(address string, list []DetachedConn, arguments ...string) error {
	_ = os.Remove(address)
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: address, Net: "unix"})
	if err != nil {
		return err
	}
	l.SetUnlinkOnClose(false)
	defer func() { _ = l.Close() }()
	if err := os.Chmod(address, 0o600); err != nil {
		return err
	}
	listenerFile, err := l.File()
	if err != nil {
		return err
	}
	defer func() { _ = listenerFile.Close() }()
	cmd := launch.Command("/proc/self/exe", append(arguments, fmt.Sprint(len(list)))...) // works even if the executable was replaced
	cmd.Setsid = true
	cmd.ExtraFiles = []*os.File{listenerFile}
	for _, k := range list {
		cmd.ExtraFiles = append(cmd.ExtraFiles, k.Socket)
	}
	return cmd.Start(context.Background())
}

// Hold is the main function of the holder process. It passes the inherited sockets to the first process that connects.
func Hold(sockets int) error {
	const first = 3 // first inherited descriptor
	l, err := net.FileListener(os.NewFile(first, "listener"))
	if err != nil {
		return err
	}
	listener, ok := l.(*net.UnixListener)
	if !ok {
		return errors.New("inherited listener is not a Unix socket")
	}
	_ = listener.SetDeadline(time.Now().Add(holdTimeout))
	conn, err := listener.AcceptUnix()
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	for from := 0; from < sockets; from += filesPerMessage {
		var files []int
		for i := from; i < min(from+filesPerMessage, sockets); i++ {
			files = append(files, first+1+i)
		}
		if _, _, err := conn.WriteMsgUnix([]byte{0}, unix.UnixRights(files...), nil); err != nil {
			return err
		}
	}
	return nil
}

// ReclaimSockets retrieves the sockets from the holder process and stores them in list. If the holder has exited, the
// connections are lost and ReclaimSockets returns an error.
func ReclaimSockets(address string, list []DetachedConn) error {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: address, Net: "unix"})
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	_ = os.Remove(address)
	_ = conn.SetDeadline(time.Now().Add(ipcTimeout))
	var files []int
	rights := make([]byte, unix.CmsgSpace(4*filesPerMessage))
	for len(files) < len(list) {
		_, n, _, _, err := conn.ReadMsgUnix(make([]byte, 1), rights)
		if err != nil {
			return err
		}
		messages, err := unix.ParseSocketControlMessage(rights[:n])
		if err != nil {
			return err
		}
		for _, m := range messages {
			got, err := unix.ParseUnixRights(&m)
			if err != nil {
				return err
			}
			files = append(files, got...)
		}
		if n == 0 {
			return fmt.Errorf("received only %d of %d client sockets", len(files), len(list))
		}
	}
	for i := range list {
		unix.CloseOnExec(files[i])
		list[i].Socket = os.NewFile(uintptr(files[i]), "program")
	}
	return nil
}
