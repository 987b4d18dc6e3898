package ipmi

import (
	"errors"
	"fmt"
	"slices"

	"github.com/bougou/go-ipmi/pkg/types"
)

// Classes of errors, for errors.Is.
var (
	// ErrNoResponse means that the BMC did not respond in time. It may still have executed the request.
	ErrNoResponse = errors.New("no response")
	// ErrLoginRefused means that the user name, the password or the privilege level is wrong. Repeating such a login
	// can lock the account.
	ErrLoginRefused = errors.New("login refused")
	// ErrNoFreeSession means that all session slots of the BMC are in use.
	ErrNoFreeSession = errors.New("no free session")

	errWrongPassword   = fmt.Errorf("%w: the user name or password is incorrect", ErrLoginRefused)
	errWrongSessionKey = fmt.Errorf("%w: the session key is incorrect; the BMC may need hexadecimal_kg",
		ErrLoginRefused)
)

// CommandError is a completion code with which the BMC rejected a command. The session remains usable.
type CommandError struct {
	Command types.Command
	Code    uint8
}

func (e *CommandError) Error() string {
	return fmt.Sprintf("%s failed: %s (0x%02x)", e.Command.Name, types.StrCC(e.Command, e.Code), e.Code)
}

// hasCode reports whether err is a CommandError with one of the given completion codes.
func hasCode(err error, codes ...uint8) bool {
	e, ok := errors.AsType[*CommandError](err)
	return ok && slices.Contains(codes, e.Code)
}

// statusError is an RMCP+ status code with which the BMC rejected a step of the login (13.24).
type statusError struct {
	code  types.RmcpStatusCode
	suite types.CipherSuiteID
}

func (e statusError) Error() string {
	text := fmt.Sprintf("%s (0x%02x, cipher suite %d)", e.code, uint8(e.code), e.suite)
	if class := e.Unwrap(); class != nil {
		return class.Error() + ": " + text
	}
	return "cannot open a session: " + text
}

// Unwrap returns the class of the error, or nil if the status concerns neither the credentials nor the session slots.
func (e statusError) Unwrap() error {
	switch e.code {
	case types.RmcpStatusCodeNoResToCreateSess, types.RmcpStatusCodeNoResToCreateSessAtRole:
		return ErrNoFreeSession
	case types.RmcpStatusCodeInvalidRole,
		types.RmcpStatusCodeUnauthorizedRoleOfPriLevel,
		types.RmcpStatusCodeInvalidNameLength,
		types.RmcpStatusCodeUnauthorizedName,
		types.RmcpStatusCodeInvalidIntegrityCheckValue:
		return ErrLoginRefused
	}
	return nil
}

// dependsOnSuite reports whether the BMC might accept the same login with another cipher suite. That includes a refused
// role, because each suite has its own privilege limit.
func dependsOnSuite(err error) bool {
	e, ok := errors.AsType[statusError](err)
	if !ok {
		return false
	}
	switch e.code {
	case types.RmcpStatusCodeInvalidRole, types.RmcpStatusCodeUnauthorizedRoleOfPriLevel:
		return true
	}
	return e.Unwrap() == nil
}
