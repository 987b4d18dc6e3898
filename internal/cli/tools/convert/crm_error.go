package convert

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cli/tools/tool"
)

const crmErrorOptions = `
name|n  Also print the symbolic name of each code.
list|l  List all known codes. This is the default if no code is given.
exit|X  Treat the codes as exit statuses.
rc|r    Treat the codes as Pacemaker return codes.
`

// crmError implements crm_error(8), which describes result codes.
func crmError(_ context.Context, a *tool.Buffered) int {
	known, unknown := codeTable(a)
	if a.HasOption("list") || len(a.Operands) == 0 {
		for _, c := range known {
			if !slices.Contains(unlistedErrors, c.Name) {
				putCode(a, c, true)
			}
		}
		return a.End(tool.ExitOK, "")
	}
	for _, arg := range a.Operands {
		n, err := strconv.Atoi(arg)
		if err != nil {
			return a.End(tool.ExitInvalid, "Invalid error code '%s'", arg)
		}
		found := unknown
		found.Code = n
		if !a.HasOption("exit") && n > 0 {
			found.Text = fmt.Sprintf("Unknown error %d", n)
		}
		for _, c := range known {
			if c.Code == n || c.Code == -n && c.Code > 0 && !a.HasOption("exit") {
				found.Name, found.Text = c.Name, c.Text
			}
		}
		putCode(a, found, a.HasOption("verbose"))
	}
	return a.End(tool.ExitOK, "")
}

// codeTable returns the known codes of the requested kind, and the fallback entry for an unknown code.
func codeTable(a *tool.Buffered) (known []crmtools.ResultCode, unknown crmtools.ResultCode) {
	switch {
	case a.HasOption("exit"):
		return crmtools.ExitCodes, crmtools.ResultCode{Name: "CRM_EX_UNKNOWN", Text: "Unknown exit status"}
	case a.HasOption("rc"):
		return slices.Concat(crmtools.ReturnCodes, systemCodes()), crmtools.ResultCode{Name: "Unknown", Text: "Error"}
	}
	ok := []crmtools.ResultCode{{Name: "pcmk_rc_ok", Text: "OK"}}
	return slices.Concat(ok, systemCodes(), crmtools.LegacyCodes), crmtools.ResultCode{Name: "Unknown", Text: "Unknown error"}
}

func putCode(a *tool.Buffered, c crmtools.ResultCode, listed bool) {
	e := cib.NewElement("result-code", "code", strconv.Itoa(c.Code))
	if a.HasOption("name") {
		e.CreateAttr("name", c.Name)
	}
	e.CreateAttr("description", c.Text)
	text := c.Text
	switch {
	case a.HasOption("name") && listed:
		text = fmt.Sprintf("%5d: %-26s  %s", c.Code, c.Name, c.Text)
	case a.HasOption("name"):
		text = c.Name + " - " + c.Text
	case listed:
		text = fmt.Sprintf("%5d: %s", c.Code, c.Text)
	}
	a.Put(e, "%s\n", text)
}

// unlistedErrors are the errno values of Linux that Pacemaker's crm_error does not list.
var unlistedErrors = strings.Fields("ELNRNG ENOCSI ENOANO EBFONT EADV ESRMNT EDOTDOT ETOOMANYREFS ENOTNAM ENAVAIL " +
	"EOWNERDEAD ENOTRECOVERABLE ERFKILL EHWPOISON")

// errnoNames holds the name that Pacemaker prints for each errno value that has several.
var errnoNames = map[syscall.Errno]string{unix.EDEADLOCK: "EDEADLOCK", unix.EOPNOTSUPP: "EOPNOTSUPP", unix.EUCLEAN: "EUCLEAN"}

// systemCodes returns the errno values of Linux.
func systemCodes() []crmtools.ResultCode {
	var list []crmtools.ResultCode
	for n := syscall.Errno(1); n <= unix.EHWPOISON; n++ {
		if name := cmp.Or(errnoNames[n], unix.ErrnoName(n)); name != "" {
			list = append(list, crmtools.ResultCode{Code: int(n), Name: name, Text: report.Capitalize(n.Error())})
		}
	}
	return list
}
