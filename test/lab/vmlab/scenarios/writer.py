#!/usr/bin/python3 -IS
"""Usage: writer DIRECTORY [held]

Appends a line to DIRECTORY/log twice a second, and sends the line to the host once fsync has returned. It never creates
the file, so it writes only while the file system that has the file is mounted. With "held", the file stays open between
writes, as it would on an NFS client.
"""
import fcntl
import os
import socket
import sys
import time

directory, held = sys.argv[1], sys.argv[2:] == ["held"]
host = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
fd = None
while True:
    time.sleep(0.5)
    line = f"{os.uname().nodename} {time.time_ns()}\n".encode()
    try:
        if fd is None:
            fd = os.open(directory + "/log", os.O_WRONLY | os.O_APPEND)
        # Without the lock, appends from two GFS2 nodes overwrite each other. The lock also exercises process groups.
        if not held:
            fcntl.lockf(fd, fcntl.LOCK_EX)
        os.write(fd, line)
        os.fsync(fd)
        host.sendto(line, ("192.168.2.1", 7001))
        if held:
            continue
    except FileNotFoundError:
        continue
    except OSError as error:
        print("writer:", error, flush=True)
    if fd is not None:
        old, fd = fd, None
        os.close(old)
