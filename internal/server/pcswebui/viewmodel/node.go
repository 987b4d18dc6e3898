package viewmodel

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/status"
)

// Host is the status that a node's daemon reports about the node's own services.
type Host struct {
	ID               string                 `json:"id"`
	Uptime           string                 `json:"uptime"`
	Corosync         bool                   `json:"corosync"`
	CorosyncEnabled  bool                   `json:"corosync_enabled"`
	Pacemaker        bool                   `json:"pacemaker"`
	PacemakerEnabled bool                   `json:"pacemaker_enabled"`
	PcsdEnabled      bool                   `json:"pcsd_enabled"`
	Services         map[string]api.Service `json:"services"`
	SBD              map[string]string      `json:"sbd_config"` // null without SBD
}

// Node is the status of one node. Reached is nil if the node's daemon did not respond.
type Node struct {
	Name     string  `json:"name"`
	Status   string  `json:"status"`
	Errors   []Issue `json:"error_list"`
	Warnings []Issue `json:"warning_list"`
	*Reached
}

// Reached holds the fields that are present only for a node whose daemon responded.
type Reached struct {
	Quorum *bool `json:"quorum"`
	Host
}

// Uptime formats a host's uptime as pcsd does: "5 days, 12:34:56".
func Uptime(d time.Duration) string {
	s := int(d / time.Second)
	day, clock := s/86400, s%86400
	return fmt.Sprintf("%d days, %02d:%02d:%02d", day, clock/3600, clock/60%60, clock%60)
}

// addNodes fills in the node list and the lists of node names by state.
func (s *Status) addNodes(f Facts, view *status.View) {
	s.Nodes = []Node{}
	for _, lists := range []*[]string{&s.CorosyncOnline, &s.CorosyncOffline, &s.PacemakerOnline, &s.PacemakerOffline, &s.PacemakerStandby} {
		*lists = []string{}
	}
	for _, name := range f.Nodes {
		n := Node{Name: name, Status: offline, Errors: []Issue{}, Warnings: []Issue{}}
		host, responded := f.Hosts[name]
		member := slices.ContainsFunc(f.State.View.Members, func(m api.Member) bool { return m.Name == name && m.Online })
		if member {
			s.CorosyncOnline = append(s.CorosyncOnline, name)
		} else {
			s.CorosyncOffline = append(s.CorosyncOffline, name)
		}
		switch v := findNode(view, name); {
		case v != nil && v.Online && (v.Standby || v.StandbyOnFail):
			n.Status = standby
			s.PacemakerStandby = append(s.PacemakerStandby, name)
		case v != nil && v.Online:
			n.Status = online
			s.PacemakerOnline = append(s.PacemakerOnline, name)
		default:
			s.PacemakerOffline = append(s.PacemakerOffline, name)
		}
		if responded {
			n.Reached = &Reached{Host: host}
			if member {
				n.Quorum = &f.State.View.Quorate
			}
		} else {
			n.Status = unknown
			n.Errors = append(n.Errors, Issue{Message: "gpcsd on this node does not respond"})
		}
		s.Nodes = append(s.Nodes, n)
	}
}

func findNode(view *status.View, name string) *status.Node {
	if view == nil {
		return nil
	}
	i := slices.IndexFunc(view.Nodes, func(n *status.Node) bool { return n.Name == name && n.Kind == status.Member })
	if i < 0 {
		return nil
	}
	return view.Nodes[i]
}
