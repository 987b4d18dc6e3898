package command

import (
	"context"
	"reflect"
	"slices"
)

// Traits are properties of a request type.
type Traits int

const (
	// Plain marks a request without any of the other traits.
	Plain Traits = 0
	// ConfigEdit marks a request that only edits the CIB's configuration. It can be a step of a Batch, and can be
	// rolled back.
	ConfigEdit Traits = 1 << iota
	// Reversible marks a request that cannot be batched, but whose effects the cluster can roll back.
	Reversible
	// Recovery marks a request that can unblock a cluster, so it must not queue behind requests that wait for it.
	Recovery
	// ReadOnly marks a request that is not a Query, but changes nothing either.
	ReadOnly
)

// declaration is the entry of a request type in the registry.
type declaration struct {
	request reflect.Type
	traits  Traits
	// describe returns the descriptors of the type, bound to the request that pointer points to.
	describe func(pointer any) []Descriptor
}

// declarations is the registry. It is complete once package all is initialized.
var declarations []declaration

// Declare registers the request type R, which makes it available to jobs, to the CLI and to the APIs. describe must
// bind the descriptor to the fields of its argument without changing them. The result exists only so that a call can
// be written as "var _ = Declare(...)", next to the type.
//
// The name of R must be unique among all packages, because a Job identifies the type by that name.
func Declare[R any](t Traits, describe func(*R) Descriptor) struct{} {
	return DeclareVariants(t, func(r *R) []Descriptor { return []Descriptor{describe(r)} })
}

// DeclareVariants is like Declare, for a request type that serves several commands. A request is printed as the first
// of them whose Fixed values it has.
func DeclareVariants[R any](t Traits, describe func(*R) []Descriptor) struct{} {
	declarations = append(declarations,
		declaration{reflect.TypeFor[R](), t, func(pointer any) []Descriptor { return describe(pointer.(*R)) }})
	return struct{}{}
}

// declarationOf returns the declaration of a request's type, or the zero value.
func declarationOf(request Request) declaration {
	for _, d := range declarations {
		if d.request == reflect.TypeOf(request) {
			return d
		}
	}
	return declaration{}
}

// IsConfigEdit reports whether a request only edits the CIB's configuration, so that it can be a step of a Batch.
// Such a request still fails in a batch if it has to wait for the cluster.
func IsConfigEdit(request Request) bool { return declarationOf(request).traits&ConfigEdit != 0 }

// CanRollBack reports whether the cluster can revert all effects of a request, as Job.ConfirmWithin requires.
func CanRollBack(request Request) bool {
	return declarationOf(request).traits&(ConfigEdit|Reversible) != 0
}

// IsRecovery reports whether a request can unblock a cluster, as fencing does.
func IsRecovery(request Request) bool { return declarationOf(request).traits&Recovery != 0 }

// LineOf returns the pcs command that is closest to a request. It is for display only and is never run. ok is false
// for a request that changes nothing, which is therefore neither recorded in the history nor previewed.
func LineOf(request Request) (line Line, ok bool) {
	declared := declarationOf(request)
	if _, isQuery := request.(Query); isQuery || declared.traits&ReadOnly != 0 || declared.describe == nil {
		return Line{}, false
	}
	pointer := reflect.New(declared.request)
	pointer.Elem().Set(reflect.ValueOf(request))
	for _, d := range declared.describe(pointer.Interface()) {
		switch {
		case slices.ContainsFunc(d.Fixed, func(s Setting) bool { return !s.holds() }):
		case d.Print != nil:
			return d.Print(), true
		case d.Name != "":
			return d.line(), true
		}
	}
	return Line{}, false
}

// Command is a declared command.
type Command struct {
	// Descriptor is bound to an empty request. Use it only to describe the command.
	Descriptor
	declared declaration
	variant  int
}

// Commands returns all declared commands. Their order depends on the order of package initialization, so a caller that
// shows them must sort them. The caller must import package all.
func Commands() []Command {
	list := make([]Command, 0, 2*len(declarations))
	for _, declared := range declarations {
		for i, d := range declared.describe(reflect.New(declared.request).Interface()) {
			list = append(list, Command{d, declared, i})
		}
	}
	return list
}

// bind returns the command's descriptor, bound to a new request, and a function that returns that request.
func (c Command) bind() (Descriptor, func() Request) {
	pointer := reflect.New(c.declared.request)
	d := c.declared.describe(pointer.Interface())[c.variant]
	for _, setting := range d.Fixed {
		setting.apply()
	}
	return d, func() Request { return pointer.Elem().Interface() }
}

// Parse returns the request for a command line. It may read the CIB and deliver warnings through in.
func (c Command) Parse(ctx context.Context, in *Input) (Request, error) {
	d, request := c.bind()
	if err := d.parse(ctx, in); err != nil {
		return nil, err
	}
	if in.other != nil {
		return in.other, nil
	}
	return request(), nil
}
