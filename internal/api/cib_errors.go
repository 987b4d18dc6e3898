package api

import (
	"errors"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
)

// cibErrors maps error codes to the errors of package cib that clients need to distinguish.
var cibErrors = []struct {
	code string
	is   error
}{
	{CodeConflict, cib.ErrConflict},
	{CodeDenied, cibacl.ErrDenied},
	{CodeNotFound, cib.ErrNotFound},
	{CodeExists, cib.ErrExists},
	{CodeOlder, cib.ErrOlder},
}

// CIBErrorCode returns the API error code if err is the rejection of a CIB change, and "" for any other error.
func CIBErrorCode(err error) string {
	if errors.Is(err, cib.ErrInvalid) {
		return CodeInvalid // not in cibErrors, because this code also has other causes
	}
	for _, f := range cibErrors {
		if errors.Is(err, f.is) {
			return f.code
		}
	}
	return ""
}

// CIBError returns the error of package cib that corresponds to a code, or nil if there is none.
func CIBError(code string) error {
	for _, f := range cibErrors {
		if f.code == code {
			return f.is
		}
	}
	return nil
}
