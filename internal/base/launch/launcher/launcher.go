package launcher

import (
	"bytes"
	"os"
	"slices"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Name is the launcher's argv[0] and process name. It does not contain "gpcsd", so that "pkill gpcsd" spares the
// process that saves the exit statuses for the next daemon.
const Name = "gpcs-launcher"

// controlFD is the launcher's descriptor of the control socket, which is of type SOCK_SEQPACKET. The launcher sends one
// byte when it is running.
const controlFD = 3

// reapIntervalMS is how often the launcher checks for exited children if pidfd_open(2) has failed for one of them.
const reapIntervalMS = 20

func init() {
	if len(os.Args) == 1 && os.Args[0] == Name {
		prepareProcess()
		serve()
		unix.Exit(0)
	}
}

// recordedChild is a running child whose exit status goes into a record.
type recordedChild struct{ pid, pidFD, socket, record int }

// server is the state of the launcher. Its slices are reused for every request.
type server struct {
	control  int // -1 once the client has closed the socket
	children []recordedChild
	polled   []unix.PollFd
	received []int // the descriptors of the current request
	buffer   [1280]byte
}

// serve runs the launcher's loop.
func serve() {
	s := &server{control: controlFD}
	_, _ = unix.Write(s.control, []byte{0}) // if the client has gone, the loop notices it
	for s.control >= 0 || len(s.children) > 0 {
		s.polled = append(s.polled[:0], unix.PollFd{Fd: int32(s.control), Events: unix.POLLIN})
		timeoutMS := -1
		for _, c := range s.children {
			s.polled = append(s.polled, unix.PollFd{Fd: int32(c.pidFD), Events: unix.POLLIN})
			if c.pidFD < 0 {
				timeoutMS = reapIntervalMS
			}
		}
		_, _ = unix.Poll(s.polled, timeoutMS) // after EINTR, no event is set
		s.reap()
		if s.polled[0].Revents != 0 {
			s.accept()
		}
	}
}

// accept receives one request socket and starts its child.
func (s *server) accept() {
	s.received = s.received[:0]
	var one [1]byte
	if !s.receive(s.control, one[:]) {
		unix.Close(s.control)
		s.control = -1
		return
	}
	if len(s.received) == 0 { // this process is out of descriptors, and the client sees its socket closed
		return
	}
	socket := s.received[0]
	s.received = s.received[:0]
	pid, hasRecord := s.start(socket)
	if pid != 0 && hasRecord {
		last := len(s.received) - 1
		s.watch(pid, socket, s.received[last])
		s.received = s.received[:last]
	} else {
		unix.Close(socket)
	}
	for _, fd := range s.received {
		unix.Close(fd)
	}
}

// start reads a request and forks. It returns 0 if there is no child.
func (s *server) start(socket int) (pid int, hasRecord bool) {
	var h header
	if !s.receive(socket, bytesOf(&h)) {
		return 0, false
	}
	// The request gets its own mapping, so that neither its secrets nor its size stay in this process.
	request, err := unix.Mmap(-1, 0, h.size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		send(socket, Failed, uintptr(unix.ENOMEM))
		return 0, false
	}
	defer unix.Munmap(request)
	copy(request, bytesOf(&h))
	complete := s.receive(socket, request[headerSize:])
	var one [1]byte
	for sent := MaxFilesPerMessage; complete && sent < h.descriptors(); sent += MaxFilesPerMessage {
		complete = s.receive(socket, one[:])
	}
	if !complete {
		return 0, false
	}
	if len(s.received) != h.descriptors() {
		send(socket, Failed, uintptr(unix.EMFILE))
		return 0, false
	}
	return fork(request, s.received, socket, true), h.HasRecord
}

// receive fills data from a socket, and appends any descriptors to s.received. It returns false if the socket ends
// first. It does not use unix.Recvmsg and its parsers, because they allocate.
func (s *server) receive(socket int, data []byte) bool {
	for len(data) > 0 {
		vector := unix.Iovec{Base: &data[0]}
		vector.SetLen(len(data))
		message := unix.Msghdr{Iov: &vector, Iovlen: 1, Control: &s.buffer[0]}
		message.SetControllen(len(s.buffer))
		n, _, errno := unix.Syscall(unix.SYS_RECVMSG, uintptr(socket), uintptr(unsafe.Pointer(&message)), unix.MSG_CMSG_CLOEXEC)
		if errno == unix.EINTR {
			continue
		}
		if errno != 0 || n == 0 {
			return false
		}
		if message.Controllen > 0 {
			rights := s.buffer[unix.CmsgLen(0):(*unix.Cmsghdr)(unsafe.Pointer(&s.buffer)).Len]
			for ; len(rights) > 0; rights = rights[4:] {
				s.received = append(s.received, int(*(*int32)(unsafe.Pointer(&rights[0]))))
			}
		}
		data = data[n:]
	}
	return true
}

// watch records a child's process ID, and adds the child to those that the loop waits for.
func (s *server) watch(pid, socket, record int) {
	line := strconv.AppendInt(append(make([]byte, 0, 64), "pid "...), int64(pid), 10)
	_, _ = unix.Write(record, append(append(append(line, ' '), s.startTime(pid)...), '\n')) // the client also knows the ID
	pidFD, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		pidFD = -1
	}
	s.children = append(s.children, recordedChild{pid, pidFD, socket, record})
}

// startTime returns the start time of a process from /proc/PID/stat, or "0". The result refers to s.buffer.
func (s *server) startTime(pid int) []byte {
	const fieldsBefore = 20 // counted from the end of the command name, which may contain spaces
	name := append(strconv.AppendInt(append(s.buffer[:0], "/proc/"...), int64(pid), 10), "/stat\x00"...)
	var stat []byte
	if fd, _, errno := unix.Syscall(unix.SYS_OPENAT, atFDCWD, uintptr(unsafe.Pointer(&name[0])), unix.O_RDONLY|unix.O_CLOEXEC); errno == 0 {
		n, _ := unix.Read(int(fd), s.buffer[:])
		unix.Close(int(fd))
		stat = s.buffer[:max(n, 0)]
	}
	stat = stat[bytes.LastIndexByte(stat, ')')+1:]
	for range fieldsBefore {
		stat = stat[bytes.IndexByte(stat, ' ')+1:]
	}
	if end := bytes.IndexByte(stat, ' '); end > 0 {
		return stat[:end]
	}
	return append(s.buffer[:0], '0')
}

// reap records and reports the exit status of each child that has exited.
func (s *server) reap() {
	for len(s.children) > 0 {
		var status unix.WaitStatus
		pid, _ := unix.Wait4(-1, &status, unix.WNOHANG, nil)
		i := slices.IndexFunc(s.children, func(c recordedChild) bool { return c.pid == pid })
		if i < 0 {
			return
		}
		c := s.children[i]
		s.children = slices.Delete(s.children, i, i+1)
		line := strconv.AppendUint(append(s.buffer[:0], "exit "...), uint64(status), 10)
		_, _ = unix.Write(c.record, append(line, '\n')) // without this line, the next daemon treats the status as lost
		unix.Close(c.record)
		send(c.socket, Exited, uintptr(status))
		unix.Close(c.socket)
		unix.Close(c.pidFD)
	}
}
