package client

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"gpcs/internal/api"
	"gpcs/internal/auth"
)

// This file defines how gpcsd and the CLI name the user on whose behalf they act, in cookies and in the environment.
//
// The pcs format, CIB_user with a space-separated CIB_user_groups, cannot represent every name. gpcs therefore adds its
// own format, which can represent any name and takes precedence. If the pcs format would alter a name, CIB_user is
// set to placeholderUser without groups. A receiver that knows only the pcs format then sees a user without permissions.
const (
	cookieCaller = "gpcs_caller"
	cookieUser   = "CIB_user"
	cookieGroups = "CIB_user_groups"

	// placeholderUser cannot be the name of an account, because it contains a colon.
	placeholderUser = "gpcs:unsupported-name"
)

// encodeCaller returns u in a form that preserves every byte and is a valid cookie value.
func encodeCaller(u auth.User) string {
	return url.Values{"user": {u.Name}, "group": u.Groups}.Encode()
}

func decodeCaller(text string) (*auth.User, error) {
	values, err := url.ParseQuery(text)
	if err != nil {
		return nil, err
	}
	if len(values["user"]) != 1 {
		return nil, errors.New("expected exactly one user name")
	}
	return newCaller(values.Get("user"), values["group"])
}

func newCaller(name string, groups []string) (*auth.User, error) {
	if name == "" || strings.ContainsAny(name, "\x00\n") {
		return nil, fmt.Errorf("invalid user name %q", name)
	}
	return &auth.User{Name: name, Groups: groups}, nil
}

// pcsForm returns the values of CIB_user and CIB_user_groups for u, and reports whether they represent u exactly.
func pcsForm(u auth.User) (name, groups string, exact bool) {
	unsafeInCookie := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"\;,`, r) }
	splits := func(group string) bool { return group == "" || strings.ContainsFunc(group, unicode.IsSpace) }
	switch {
	case u.Name == "" || strings.ContainsFunc(u.Name, unsafeInCookie):
	case !slices.ContainsFunc(u.Groups, splits):
		return u.Name, strings.Join(u.Groups, " "), true
	case u.Super(): // groups have no effect on a superuser
		return u.Name, "", true
	}
	return placeholderUser, "", false
}

// callerCookies returns the cookies that name u, each as NAME=VALUE.
func callerCookies(u auth.User) []string {
	name, groups, exact := pcsForm(u)
	list := []string{cookieUser + "=" + name, cookieGroups + "=" + base64.StdEncoding.EncodeToString([]byte(groups))}
	if !exact {
		list = append(list, cookieCaller+"="+encodeCaller(u))
	}
	return list
}

// CallerFromHeader returns the user on whose behalf a request was sent, or nil if its cookies name no user.
// It does not authenticate anything.
func CallerFromHeader(header http.Header) (*auth.User, error) {
	cookies, err := readCallerCookies(header)
	if err != nil {
		return nil, err
	}
	if encoded, ok := cookies[cookieCaller]; ok {
		return decodeCaller(encoded)
	}
	name, ok := cookies[cookieUser]
	if !ok && cookies[cookieGroups] == "" {
		return nil, nil
	}
	groups, err := base64.StdEncoding.DecodeString(cookies[cookieGroups])
	if err != nil {
		return nil, fmt.Errorf("decode cookie %s: %w", cookieGroups, err)
	}
	return newCaller(name, strings.Fields(string(groups)))
}

// readCallerCookies returns the cookies that name the caller. net/http is not used for this, because it silently drops
// a cookie that contains a backslash or a non-ASCII byte, and pcs and earlier gpcs releases send such cookies.
func readCallerCookies(header http.Header) (map[string]string, error) {
	cookies := map[string]string{}
	for _, line := range header.Values("Cookie") {
		for pair := range strings.SplitSeq(line, ";") {
			name, value, _ := strings.Cut(pair, "=")
			name = strings.TrimSpace(name)
			if name != cookieCaller && name != cookieUser && name != cookieGroups {
				continue
			}
			if _, repeated := cookies[name]; repeated {
				return nil, fmt.Errorf("duplicate cookie %s", name)
			}
			if len(value) >= 2 && value[0] == '"' && value[len(value)-1] == '"' && !strings.Contains(value, `\`) {
				value = value[1 : len(value)-1]
			}
			if strings.Contains(value, `"`) {
				return nil, fmt.Errorf("cookie %s has ambiguous quoting", name)
			}
			cookies[name] = value
		}
	}
	return cookies, nil
}

// CallerEnviron returns the environment variables that make a gpcs subprocess act on behalf of u.
func CallerEnviron(u auth.User) []string {
	name, groups, _ := pcsForm(u)
	return []string{api.EnvCaller + "=" + encodeCaller(u), api.EnvUser + "=" + name, api.EnvGroups + "=" + groups}
}

// CallerFromEnv returns the user on whose behalf this process acts, or nil if the environment names no user.
func CallerFromEnv(getenv func(string) string) (u *auth.User, err error) {
	encoded, name := getenv(api.EnvCaller), getenv(api.EnvUser)
	switch {
	case cmp.Or(encoded, name) == "":
		return nil, nil
	case encoded != "":
		u, err = decodeCaller(encoded)
	default:
		u, err = newCaller(name, strings.Fields(getenv(api.EnvGroups)))
	}
	if err != nil {
		return nil, fmt.Errorf("read the user from %s or %s: %w", api.EnvCaller, api.EnvUser, err)
	}
	return u, nil
}
