// Package systemd mirrors the state of cluster services in the systemd units corosync.service, pacemaker.service and
// corosync-qdevice.service, and forwards starts and stops of these units to the daemon.
//
// The services are components of gpcsd. Each unit runs only a placeholder process, and is active while its component
// runs. As a result, systemctl has the same effect as with Corosync and Pacemaker, and a host shutdown stops the
// components in the order that the units define.
//
// The daemon decides which components run (see Options.Want) and executes the units' commands. If systemd or the units
// are missing, the [Keeper] does nothing.
//
// pcsd.service controls only the management API; see [APIStarted].
//
// [RemoteNode] controls pacemaker_remote.service, which pcs uses to set up remote nodes.
package systemd
