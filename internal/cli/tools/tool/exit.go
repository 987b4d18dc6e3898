package tool

import (
	"gpcs/internal/admin/crmtools"
)

// Exit statuses that the Pacemaker tools share. See crm_error(8).
const (
	ExitOK            = 0
	ExitError         = 1
	ExitInvalid       = 2
	ExitUnimplemented = 3
	ExitDenied        = 4
	ExitUsage         = 64
	ExitDataError     = 65
	ExitNoInput       = 66
	ExitSoftware      = 70
	ExitCantCreate    = 73
	ExitNoMessage     = 76
	ExitConfig        = 78
	ExitDisconnected  = 102
	ExitOlder         = 103
	ExitNoSuch        = 105
	ExitUnsafe        = 107
	ExitExists        = 108
	ExitMultiple      = 109
	ExitExpired       = 110
	ExitNotYet        = 111
	ExitTimeout       = 124
)

// ExitText returns the description of an exit status.
func ExitText(status int) string {
	for _, c := range crmtools.ExitCodes {
		if c.Code == status {
			return c.Text
		}
	}
	return "Unknown exit status"
}
