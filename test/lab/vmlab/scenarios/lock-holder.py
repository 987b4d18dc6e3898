#!/usr/bin/python3 -IS
"""Usage: lock-holder.py FILE

Takes a POSIX lock on FILE once, and appends a line twice a second for as long as it has the lock. Like the lab's
writer, it reports each line to the host after fsync. Linux fails writes with EIO once an NFS lock is lost, which
ends this program.
"""
import fcntl
import os
import socket
import sys
import time

fd = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND)
fcntl.lockf(fd, fcntl.LOCK_EX)
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as report:
    while True:
        line = f"{socket.gethostname()} {time.time_ns()}\n".encode()
        os.write(fd, line)
        os.fsync(fd)
        report.sendto(line, ("192.168.2.1", 7001))
        time.sleep(0.5)
