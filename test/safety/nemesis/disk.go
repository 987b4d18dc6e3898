package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"gpcs/internal/sandbox"
)

// A node's state disk is an ext4 file system on a loop device. The device's image is a file that a child process serves
// through FUSE, so that flushes can be delayed. Nemesis does not serve the file itself, because a process that is
// killed while it waits for its own file system never exits.

const (
	stateDiskBytes = 32 << 20 // small enough to fill quickly
	// serveDiskArg is the first argument of the child process.
	serveDiskArg = "serve-disk"
	imageName    = "image" // as in Sandbox.StateImagePath
)

// disk controls the process that serves the image of one state disk.
type disk struct {
	server    *exec.Cmd
	latencies io.WriteCloser
}

// replaceStateDisk moves a node's state disk to an image that a new server provides. The node must be off. Removing the
// sandbox unmounts the disk.
func replaceStateDisk(s *sandbox.Sandbox, node string) (*disk, error) {
	mountPoint := filepath.Dir(s.StateImagePath(node))
	if err := os.Mkdir(mountPoint, 0o700); err != nil {
		return nil, err
	}
	d, err := startDiskServer(mountPoint)
	if err != nil {
		return nil, err
	}
	if err := s.UseStateImage(node); err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

// startDiskServer returns when the image is available in the directory mountPoint.
func startDiskServer(mountPoint string) (*disk, error) {
	server := exec.Command("/proc/self/exe", serveDiskArg, mountPoint)
	server.Stderr = os.Stderr
	server.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // it must outlive the nodes after an interrupt
	stdin, inErr := server.StdinPipe()
	stdout, outErr := server.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	if err := server.Start(); err != nil {
		return nil, err
	}
	d := &disk{server, stdin}
	if _, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
		return nil, errors.Join(errors.New("the disk server did not start"), d.close())
	}
	return d, nil
}

// setFlushLatency sets the time that each flush takes from now on.
func (d *disk) setFlushLatency(latency time.Duration) error {
	_, err := fmt.Fprintln(d.latencies, latency)
	return err
}

// close stops the server. Any later access to the disk fails.
func (d *disk) close() error { return errors.Join(d.latencies.Close(), d.server.Wait()) }

// serveDisk is the main function of the child process. It prints a line once the image is mounted, and then reads one
// flush latency per line until its standard input is closed.
func serveDisk(mountPoint string) error {
	root, file := &fs.Inode{}, &image{MemRegularFile: fs.MemRegularFile{Data: make([]byte, stateDiskBytes)}}
	quiet := log.New(io.Discard, "", 0) // the library logs the regular end of a lazy unmount as an error
	_, err := fs.Mount(mountPoint, root, &fs.Options{
		MountOptions: fuse.MountOptions{DirectMountStrict: true, Logger: quiet},
		OnAdd: func(ctx context.Context) {
			root.AddChild(imageName, root.NewPersistentInode(ctx, file, fs.StableAttr{}), false)
		},
	})
	if err != nil {
		return fmt.Errorf("mount FUSE on %s: %w", mountPoint, err)
	}
	fmt.Println("mounted")
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		latency, err := time.ParseDuration(lines.Text())
		if err != nil {
			return err
		}
		file.flushLatency.Store(int64(latency))
	}
	return lines.Err()
}

// image is a file in memory whose fsync is slow.
type image struct {
	fs.MemRegularFile
	flushLatency atomic.Int64 // a time.Duration
}

// Fsync implements fs.NodeFsyncer.
func (i *image) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	time.Sleep(time.Duration(i.flushLatency.Load()))
	return fs.OK
}

// Allocate implements fs.NodeAllocater. It refuses, because the embedded method would not zero a range when asked to.
func (i *image) Allocate(context.Context, fs.FileHandle, uint64, uint64, uint32) syscall.Errno {
	return unix.EOPNOTSUPP
}
