package command

import (
	"slices"
	"strings"
	"sync"

	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
)

// Endpoint is a command of the APIs, together with the declaration that decodes its calls.
type Endpoint struct {
	// API holds the command's names and permission. Its Params only describe the parameters.
	API
	Parameters []api.CommandParameter

	command Command
	index   int // in command.API
}

// Decode returns the request for a call. The request is valid only if values.Err is nil afterwards.
func (e Endpoint) Decode(values *param.Values) Request {
	d, request := e.command.bind()
	values.Read(d.API[e.index].Params)
	if other := d.API[e.index].Request; other != nil {
		return other()
	}
	return request()
}

// Endpoints returns all commands of the APIs, sorted by name. The caller must not modify the slice.
func Endpoints() []Endpoint { return endpoints() }

var endpoints = sync.OnceValue(func() (all []Endpoint) {
	for _, c := range Commands() {
		for i, a := range c.API {
			all = append(all, Endpoint{a, param.Describe(a.Params), c, i})
		}
	}
	slices.SortFunc(all, func(a, b Endpoint) int { return strings.Compare(a.Name, b.Name) })
	return all
})

// FindEndpoint returns the command that has the given name in API v2 and the native API.
func FindEndpoint(name string) (Endpoint, bool) {
	all := Endpoints()
	if i := slices.IndexFunc(all, func(e Endpoint) bool { return e.Name == name && !e.OnlyV1 }); i >= 0 {
		return all[i], true
	}
	return Endpoint{}, false
}
