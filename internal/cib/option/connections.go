package option

import (
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/strict"
)

// EndConnections is the meta attribute that decides whether the TCP connections of a virtual IP end when it leaves a node.
const EndConnections = "end-connections"

func endConnectionsAttribute() Property {
	return Property{Name: EndConnections, Type: "boolean", Own: strict.Bool{}, Default: "true",
		Summary: "Whether the connections of a virtual IP end when it leaves a node",
		Description: "If true, the clients of the built-in IPaddr2 get an error when the address stops or its node is lost, " +
			"instead of waiting for a reply. Pacemaker ignores this attribute."}
}

// EndsConnections returns the value of EndConnections for a primitive or a clone instance, at the Unix time now. It is true
// for a resource that has been deleted.
func (r *Reader) EndsConnections(instance string, now int64) bool {
	id, _, _ := strings.Cut(instance, ":")
	primitive := r.Find(id)
	return primitive == nil || r.Inherited(primitive, cib.MetaAttributes, r.At(now)).Flag(EndConnections)
}
