package crmsimulate

import (
	"fmt"
	"os"
	"path/filepath"
	"sort"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/engine/sched"
	"gpcs/internal/engine/simulate"
	"gpcs/internal/status"
)

// info adds text to the output unless --quiet is given.
func (s *simulation) info(format string, args ...any) {
	if !s.HasOption("quiet") {
		s.Put(nil, format, args...)
	}
}

func (s *simulation) showInitialStatus() {
	if cib.SchemaName(s.doc) == "none" && !s.HasOption("quiet") {
		s.AddError("Schema validation of configuration is disabled (support for validate-with set to \"none\" is deprecated and will be removed in a future release)")
	}
	if s.timeMessage != "" {
		s.info("%s\n", s.timeMessage)
	}
	s.showStatus("Current cluster status:", "cluster_status", true)
}

// showStatus adds the status of the nodes and resources in the CIB to the output. first is true for the status before
// the transition.
func (s *simulation) showStatus(title, tag string, first bool) {
	if s.HasOption("quiet") && !s.XML {
		return
	}
	cluster, err := model.Unpack(s.doc, s.Now.Unix())
	if err != nil {
		return
	}
	if !first {
		// Pending operations have completed by now, so crm_simulate does not show them.
		for _, r := range cluster.All {
			r.PendingTask, r.Monitoring = "", false
		}
	}
	view := status.FromModel(cluster, s.doc, s.Now)
	show := status.Show{Sections: status.Nodes | status.Resources, Inactive: true, RawFailures: true}
	if s.HasOption("show-attrs") {
		show.Sections |= status.Attributes
	}
	if s.HasOption("show-failcounts") {
		show.Sections |= status.Failcounts | status.Failures
	}
	if s.XML {
		s.Body = append(s.Body, tool.WithChildren(cib.NewElement(tag), view.Elements(show)...))
		return
	}
	if first {
		if cluster.Config.Maintenance {
			s.info("\n              *** Resource management is DISABLED ***\n" +
				"  The cluster will not attempt to start, stop or recover services\n\n")
		}
		if sum := view.Summary; sum.Disabled > 0 || sum.Blocked > 0 {
			s.info("%d of %d resource instances DISABLED and %d BLOCKED from further action due to failure\n\n",
				sum.Disabled, sum.Instances, sum.Blocked)
		}
	}
	s.info("%s\n%s", title, view.Lists(show))
}

// showScores adds the assignment scores and the utilization information to the output, if they were requested.
func (s *simulation) showScores(list []sched.ScoreLine) {
	scores, uses := s.HasOption("show-scores"), s.HasOption("show-utilization")
	title, tag := "Assignment Scores and Utilization Information:", "allocations_utilizations"
	switch {
	case !scores && !uses:
		return
	case !scores:
		title, tag = "Utilization Information:", "utilizations"
	case !uses:
		title, tag = "Assignment Scores:", "allocations"
	}
	container := cib.NewElement(tag)
	s.info("\n%s\n", title)
	for _, r := range list {
		switch {
		case s.XML:
			if e := crmtools.ScoreXML(r); e != nil {
				container.AddChild(e)
			}
		case r.Kind == sched.SecretsDiffer:
			s.info("%s\n", r)
		case s.HasOption("quiet"):
			s.Put(nil, "%s\n", r)
		default:
			s.Put(nil, "  * %s\n", r)
		}
	}
	s.Put(container, "")
}

func (s *simulation) showDecisions(list []sched.Decision) {
	s.info("\nTransition Summary:\n%s", sched.FormatSummary(list))
	if s.injected && len(list) == 0 { // Pacemaker never prints the element after an event
		return
	}
	container := cib.NewElement("actions")
	for _, d := range list {
		container.AddChild(crmtools.DecisionXML(d))
	}
	s.Put(container, "")
}

// showSteps adds the simulated steps to the text output, and returns their XML elements.
func (s *simulation) showSteps(steps []simulate.Step) (elements []*cib.Element) {
	for _, step := range steps {
		if step.XML != nil {
			elements = append(elements, step.XML)
		}
		text := strings.TrimRight(step.Text, " ")
		if !strings.HasPrefix(text, "Pretending ") {
			text = "  * " + text
		}
		s.info("%s\n", text)
	}
	return elements
}

// profileScheduler implements --profile. It prints how long the scheduler takes for each CIB in a directory, over the number of
// runs in --repeat.
func profileScheduler(a *tool.Buffered, dir string) int {
	if _, err := os.Stat(dir); err != nil {
		return a.EndSilently(tool.ExitNoSuch, err.Error())
	}
	names, err := filepath.Glob(filepath.Join(dir, "*.xml"))
	if err != nil {
		return a.End(tool.ExitUsage, "%v", err)
	}
	times, err := strconv.Atoi(a.LastValue("repeat"))
	if err != nil || times < 1 {
		times = 1
	}
	sort.Sort(sort.Reverse(sort.StringSlice(names)))
	container := cib.NewElement("timings")
	a.Put(container, "Timings:\n")
	for _, name := range names {
		spent, err := timeScheduler(name, times)
		if err != nil {
			a.AddError("%s: %v", name, err)
			continue
		}
		container.AddChild(cib.NewElement("timing", "file", name, "duration", fmt.Sprintf("%.6f", spent.Seconds())))
		a.Put(nil, "  * Testing %s ... %.2f secs\n", name, spent.Seconds())
	}
	return a.End(tool.ExitOK, "")
}

// timeScheduler returns the total time needed to schedule the CIB in a file the given number of times.
func timeScheduler(name string, times int) (time.Duration, error) {
	data, err := bounded.ReadFile(name, cib.MaxSize)
	if err != nil {
		return 0, err
	}
	doc, err := cib.Parse(data)
	if err != nil {
		return 0, err
	}
	now := time.Now()
	options := crmSimulateScheduler(doc)
	options.Now = now.Unix()
	if at, ok := model.RecordedTime(doc); ok {
		options.Now = at
	}
	for range times {
		if _, err := sched.Schedule(doc.Copy(), options); err != nil {
			return 0, err
		}
	}
	return time.Since(now), nil
}
