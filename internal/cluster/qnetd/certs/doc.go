// Package certs manages the certificates of a qnetd server and its clusters: a private CA, the server certificate, and
// one certificate per cluster that all its nodes share. Names and formats are compatible with the NSS database of
// corosync-qdevice. The files are stored as PEM in the directories of the NSS databases, and can be imported from those
// databases. If the NSS tools are installed, the package also keeps a copy in such a database for other programs.
package certs
