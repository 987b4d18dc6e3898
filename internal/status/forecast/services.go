package forecast

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
)

// PromotedSuffix is appended to the name of a service to name its promoted role.
const PromotedSuffix = "/promoted"

// Service is a primitive, the promoted role of a primitive, or the implicit resources of a bundle.
type Service struct {
	ID             string // of the primitive or the bundle
	IsPromotedRole bool
	Instance       *model.Resource
}

// Name returns the name under which jobs store the service.
func (s Service) Name() string {
	if s.IsPromotedRole {
		return s.ID + PromotedSuffix
	}
	return s.ID
}

// Services yields each instance of a service that runs on an online node and has not failed, with the name of that node.
func Services(c *model.Cluster) iter.Seq2[Service, string] {
	return func(yield func(Service, string) bool) {
		for _, r := range c.All {
			if r.Kind != model.Primitive || r.Removed || r.StartPending || r.Failed && !r.FailureIgnored {
				continue
			}
			id := r.ConfiguredID()
			if top := r.Top(); top.Kind == model.Bundle && (top.InnerClone == nil || !r.Within(top.InnerClone)) {
				id = top.ID
			}
			for _, n := range r.RunningOn {
				if n.Online && !yield(Service{id, false, r}, n.Name) {
					return
				}
				if n.Online && r.Role == model.RolePromoted && !yield(Service{id, true, r}, n.Name) {
					return
				}
			}
		}
	}
}

// Unserved returns the services of the previous state that run nowhere in a predicted state, in the order of the configuration.
func (s *State) Unserved() (lost []Service) {
	isKnown := map[string]bool{}
	for service := range Services(s.Cluster) {
		isKnown[service.Name()] = true
	}
	for service := range Services(s.previous.Cluster) {
		if !isKnown[service.Name()] {
			isKnown[service.Name()] = true
			lost = append(lost, service)
		}
	}
	return lost
}

// Names returns the sorted names of services.
func Names(services []Service) (names []string) {
	for _, s := range services {
		names = append(names, s.Name())
	}
	slices.Sort(names)
	return names
}

// DescribeServices formats the names of services for a message. It truncates long lists.
func DescribeServices(names []string) string {
	const limit = 10
	text := strings.Join(names[:min(len(names), limit)], ", ")
	if len(names) > limit {
		text += fmt.Sprintf(" and %d more", len(names)-limit)
	}
	return strings.ReplaceAll(text, PromotedSuffix, " (promoted role)")
}
