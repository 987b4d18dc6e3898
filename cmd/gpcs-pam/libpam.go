package main

import (
	"fmt"
	"unsafe"

	"github.com/ebitengine/purego"
	"golang.org/x/sys/unix"
)

// Constants of Linux-PAM's ABI.
const (
	pamSuccess = 0
	pamBufErr  = 5
	pamConvErr = 19

	pamUser  = 2
	pamRHost = 4

	pamPromptEchoOff = 1
	pamPromptEchoOn  = 2

	pamDisallowNullAuthtok = 1
)

// These types have the layouts of struct pam_message, struct pam_response and struct pam_conv.
type (
	pamMessage struct {
		style int32
		text  *byte
	}
	pamResponse struct {
		text uintptr
		_    int32
	}
	pamConv struct {
		callback uintptr
		_        uintptr
	}
)

// libpam holds the C functions that a transaction needs.
type libpam struct {
	start        func(service, user string, conv *pamConv, configDir *byte, handle *uintptr) int32
	setItem      func(handle uintptr, item int32, value string) int32
	getItem      func(handle uintptr, item int32, value **byte) int32
	authenticate func(handle uintptr, flags int32) int32
	acctMgmt     func(handle uintptr, flags int32) int32
	end          func(handle uintptr, status int32) int32
	strerror     func(handle uintptr, status int32) string
	calloc       func(count, size uintptr) unsafe.Pointer
	strdup       func(text string) uintptr
}

func loadLibpam() (*libpam, error) {
	// Some modules are not linked with libpam, and need its symbols in the global scope.
	if _, err := purego.Dlopen("libpam.so.0", purego.RTLD_NOW|purego.RTLD_GLOBAL); err != nil {
		return nil, fmt.Errorf("load libpam: %w", err)
	}
	l := new(libpam)
	for name, function := range map[string]any{
		"pam_start_confdir": &l.start, "pam_set_item": &l.setItem, "pam_get_item": &l.getItem,
		"pam_authenticate": &l.authenticate, "pam_acct_mgmt": &l.acctMgmt, "pam_end": &l.end,
		"pam_strerror": &l.strerror, "calloc": &l.calloc, "strdup": &l.strdup,
	} {
		address, err := purego.Dlsym(purego.RTLD_DEFAULT, name)
		if err != nil {
			return nil, fmt.Errorf("load libpam: %w", err)
		}
		purego.RegisterFunc(function, address)
	}
	return l, nil
}

// refusal is the error for a request that the PAM modules did not accept.
type refusal string

func (r refusal) Error() string { return string(r) }

// transact returns nil only if PAM accepts the request.
func (l *libpam) transact(r request) error {
	var configDir *byte
	if r.configDir != "" {
		configDir = &append([]byte(r.configDir), 0)[0]
	}
	dialog := &conversation{password: r.password}
	var handle uintptr
	status := l.start(r.service, r.user, &pamConv{callback: l.newCallback(dialog)}, configDir, &handle)
	if status != pamSuccess {
		return fmt.Errorf("pam_start: %s. Check /etc/pam.d/%s", l.strerror(0, status), r.service)
	}
	defer func() { l.end(handle, status) }()
	if r.remoteHost != "" {
		if status = l.setItem(handle, pamRHost, r.remoteHost); status != pamSuccess {
			return fmt.Errorf("pam_set_item: %s", l.strerror(handle, status))
		}
	}
	if r.password != "" {
		if status = l.authenticate(handle, pamDisallowNullAuthtok); status != pamSuccess {
			return refusal("pam_authenticate: " + l.strerror(handle, status) + dialog.hint())
		}
	}
	if status = l.acctMgmt(handle, 0); status != pamSuccess {
		return refusal("pam_acct_mgmt: " + l.strerror(handle, status) + dialog.hint())
	}
	var user *byte
	if status = l.getItem(handle, pamUser, &user); status != pamSuccess || unix.BytePtrToString(user) != r.user {
		return refusal("a module changed the user name")
	}
	return nil
}

// newCallback returns a C conversation function that takes its responses from dialog.
func (l *libpam) newCallback(dialog *conversation) uintptr {
	return purego.NewCallback(func(count int32, messages **pamMessage, result *unsafe.Pointer, _ uintptr) int32 {
		if count <= 0 {
			return pamConvErr
		}
		texts := map[int]string{}
		for i, m := range unsafe.Slice(messages, count) {
			if m.style != pamPromptEchoOff && m.style != pamPromptEchoOn {
				continue
			}
			text, ok := dialog.respond(unix.BytePtrToString(m.text), m.style == pamPromptEchoOff)
			if !ok {
				return pamConvErr
			}
			texts[i] = text
		}
		// The module frees the array and the strings.
		if *result = l.calloc(uintptr(count), unsafe.Sizeof(pamResponse{})); *result == nil {
			return pamBufErr
		}
		responses := unsafe.Slice((*pamResponse)(*result), count)
		for i, text := range texts {
			responses[i].text = l.strdup(text)
		}
		return pamSuccess
	})
}
