// Package launch starts child processes. It replaces os/exec in all code that gpcsd links.
//
// os/exec uses vfork(2), which suspends the calling thread until execve(2) has read the program and its interpreter. Go
// cannot preempt that thread. If the disk hangs, the next garbage collection therefore stops the whole process,
// including its heartbeats.
//
// This package sends each command to one small launcher process, which uses fork(2). Neither process waits for execve,
// so a blocked child is only a slow child: it has a process ID, and a timeout can kill it. The launcher is started
// on first use, also with fork, and is replaced if it dies or stops responding. See package launcher for the protocol.
package launch
