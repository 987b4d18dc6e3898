package service

import (
	"fmt"
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/base/nginxconf"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/decisions"
)

// obstacles lists the reasons why resources would fail to start.
type obstacles []api.StartObstacle

func (in Cluster) obstacles() obstacles { return Obstacles(in.StartObstacles) }

// Obstacles returns those of list that would make a start fail. If an agent also gives a generic error where its resource runs, then its
// validation is stricter than its service.
func Obstacles(list []api.StartObstacle) []api.StartObstacle {
	return slices.DeleteFunc(slices.Clone(list), func(o api.StartObstacle) bool {
		return o.IsGeneric && slices.ContainsFunc(list, func(other api.StartObstacle) bool {
			return other.Resource == o.Resource && other.IsGeneric && other.IsActive
		})
	})
}

// ObstaclesOnPath returns the obstacles that would make a start in a forecast fail.
func ObstaclesOnPath(list []api.StartObstacle, path *decisions.Forecast) []api.StartObstacle {
	return slices.DeleteFunc(Obstacles(list), func(o api.StartObstacle) bool { return !starts(path, o.Resource, o.Node) })
}

func (list obstacles) find(resource, node string) (api.StartObstacle, bool) {
	if at := slices.IndexFunc(list, func(o api.StartObstacle) bool { return o.Resource == resource && o.Node == node }); at >= 0 {
		return list[at], true
	}
	return api.StartObstacle{}, false
}

var obstacleReasons = map[string]string{
	api.ProblemInvalid:   "its agent rejects its configuration there",
	api.ProblemProgram:   "its software is missing there",
	api.ProblemUnit:      "systemd cannot load its unit there",
	api.ProblemUnitNeeds: "a user, directory or file of its unit is missing there",
	api.ProblemInterface: "no interface there is suitable for its address",
	api.ProblemSpace:     "/run is full there",
}

// DescribeObstacle returns o as a clause.
func DescribeObstacle(o api.StartObstacle) string {
	if o.Kind == api.ProblemFirewall {
		return fmt.Sprintf("clients may not reach %s on %s, because port %d is filtered there, unlike where it runs", o.Resource, o.Node, o.Port)
	}
	text := fmt.Sprintf("%s cannot start on %s", o.Resource, o.Node)
	if reason, isKnown := obstacleReasons[o.Kind]; isKnown {
		text += ", because " + reason
	}
	if !o.IsWatched {
		text += " (as of the last run of 'pcs doctor')"
	}
	return text
}

// ObstacleRemedy returns the advice for o.
func ObstacleRemedy(o api.StartObstacle) string {
	if o.Kind == api.ProblemFirewall {
		return fmt.Sprintf("open the TCP port %d in the firewall of %s", o.Port, o.Node)
	}
	if !o.IsWatched {
		return fmt.Sprintf("run 'pcs doctor' to see the error, correct it on %s, and run the doctor again", o.Node)
	}
	return fmt.Sprintf("run 'pcs doctor' to see the error, and correct it on %s", o.Node)
}

// Watched returns the IDs of the resources whose configuration each node tests by itself: the web servers and systemd units of the
// services whose client test is not turned off.
func Watched(c *model.Cluster, doc *cib.Document) (ids []string) {
	for _, d := range define(c) {
		for _, p := range d.parts {
			if isTestable(p.instances[0].Agent()) && d.testSetting(doc, c.Now) != option.ClientTestNone {
				ids = append(ids, p.id)
			}
		}
	}
	return ids
}

// isTestable reports whether the test of a resource is harmless at any time.
func isTestable(agent trait.Agent) bool {
	return agent.Has(trait.WebServer) || agent.Standard == "systemd"
}

// HostChecks holds the results of a node's checks of itself.
type HostChecks struct {
	Obstacles []api.StartObstacle
	Errors    []api.Finding               // see Cluster.Errors
	Sites     map[string][]nginxconf.Site // by the ID of a web server
}
