// Package ipmi is a client that controls a machine's power with IPMI 1.5 or 2.0 over LAN.
//
// It is at least as tolerant of slow and lost responses as ipmitool, and it releases the BMC's session slot even if a
// login fails or is canceled. Message formats and cryptography come from the go-ipmi library. The library's own client
// is not used, because it can neither repeat a request correctly nor abort a login.
//
// Section numbers refer to the IPMI 2.0 specification.
package ipmi
