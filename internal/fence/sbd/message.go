package sbd

import "slices"

// Message is the command in a mailbox.
type Message byte

// The messages. Their values are stored on the disk.
const (
	Clear     Message = iota // no message
	Test                     // only log the message
	Reset                    // restart the machine
	Off                      // power the machine off
	Exit                     // disarm the watchdog and exit
	Crashdump                // crash the kernel, so that it leaves a dump
)

var messageNames = []string{"clear", "test", "reset", "off", "exit", "crashdump"}

// ParseMessage returns the message with the given name.
func ParseMessage(name string) (m Message, ok bool) {
	i := slices.Index(messageNames, name)
	return Message(max(i, 0)), i >= 0
}

// String returns the message's name, or "undefined" for an unknown value.
func (m Message) String() string {
	if int(m) < len(messageNames) {
		return messageNames[m]
	}
	return "undefined"
}

// Fatal reports whether the message resets, powers off or crashes its recipient.
func (m Message) Fatal() bool { return m == Reset || m == Off || m == Crashdump }

// Mail is the content of a mailbox: a message and its sender.
type Mail struct {
	Message Message
	From    string
}

// Sector encodes the mail as a disk sector.
func (m Mail) Sector(sectorSize int) []byte { return encodeNamed(byte(m.Message), m.From, sectorSize) }

// ParseMail parses a mailbox sector.
func ParseMail(b []byte) Mail { return Mail{Message: Message(b[0]), From: decodeName(b)} }

// Any write quorum of a node's disks has a disk in common with any read quorum. A node that keeps running therefore
// sees every message that counts as delivered.

// HasWriteQuorum reports whether a message was written to enough of a node's disks to count as delivered. A node with
// one disk needs that disk. A node with two or three disks needs two.
func HasWriteQuorum(written, disks int) bool { return disks > 0 && written >= min(disks, 2) }

// HasReadQuorum reports whether a node can read enough of its disks to see every delivered message. A node with one or
// two disks needs one. A node with three disks needs two.
func HasReadQuorum(read, disks int) bool { return disks > 0 && read >= (disks+1)/2 }
