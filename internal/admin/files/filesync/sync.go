package filesync

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/files"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
)

// PlanSync returns the plan that makes the files on all nodes equal to those on one, tests them, and reloads the service.
func (g *Group) PlanSync(ctx context.Context, from string) (*rollout.Plan, error) {
	if err := g.listRequired(ctx, from); err != nil {
		return nil, err
	}
	source, plan := g.node(from), g.Env.NewPlan()
	var reports report.List
	for _, note := range source.manifest.Notes {
		reports = append(reports, report.NewWarning(codeNote, from+": "+printable.Line(note)))
	}
	plan.Steps = []rollout.Step{g.testStep(source, true)}
	updates := map[*Node]update{}
	for _, target := range g.passiveFirst() {
		if target == source {
			continue
		}
		changes := files.Changes(source.manifest, target.manifest)
		reports = slices.Concat(reports, unmatchedRoots(source, target), unknownGrants(source, target, changes), g.review(target, changes),
			g.obstacles(ctx, target, changes))
		if changes == nil {
			plan.Steps = append(plan.Steps, g.testStep(target, false))
			continue
		}
		updates[target] = update{changes: changes, install: g.request(target, api.FileRequest{Action: api.FilesInstall}),
			prepare: func(ctx context.Context) error {
				if err := g.transfer(ctx, source, target, changes); err != nil {
					return g.fail(ctx, fmt.Errorf("%w\nNo file on %s was changed. The command can be repeated", err, target.Name))
				}
				return nil
			}}
	}
	g.addUpdates(plan, source, updates)
	return plan, g.Env.Conclude(reports)
}

// request returns a function that sends a request to a node, and reports its error.
func (g *Group) request(n *Node, r api.FileRequest) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := g.do(ctx, n, r)
		return err
	}
}

// addUpdates adds the steps that put the files into effect. The nodes that can verify them come first, so that the others keep their
// files if that fails. source is nil for a restoration.
func (g *Group) addUpdates(plan *rollout.Plan, source *Node, updates map[*Node]update) {
	for _, n := range g.verifiable() {
		plan.Steps = append(plan.Steps, g.stageStep(n, source, updates[n]))
	}
	if nodes := g.verifiable(); len(nodes) > 1 {
		plan.Steps = append(plan.Steps, g.recheckStep(nodes[:len(nodes)-1], source))
	}
	others := slices.DeleteFunc(g.passiveFirst(), func(n *Node) bool { return n.CanVerify })
	for _, n := range others {
		if u, exists := updates[n]; exists {
			plan.Steps = append(plan.Steps, g.changeStep(n, u))
		}
	}
	if len(others) > 0 {
		plan.Then = []rollout.Step{g.reloadStep(others, source)}
	}
}

// PlanRestore returns the plan that puts a kept version back on each node that has it. An empty version selects the newest.
func (g *Group) PlanRestore(ctx context.Context, version string) (*rollout.Plan, error) {
	if err := g.listRequired(ctx, ""); err != nil {
		return nil, err
	}
	if version == "" {
		for _, n := range g.Nodes {
			for _, v := range n.versions {
				if !strings.HasSuffix(v.Name, api.RejectedSuffix) {
					version = max(version, v.Name)
				}
			}
		}
	}
	all := names(g.Nodes)
	g.Nodes = slices.DeleteFunc(g.Nodes, func(n *Node) bool {
		return !slices.ContainsFunc(n.versions, func(v api.FileVersion) bool { return v.Name == version })
	})
	if len(g.Nodes) == 0 {
		return nil, g.Env.Conclude(report.List{report.Stop(codeFailed,
			fmt.Sprintf("no such version of the files is kept. 'pcs resource files show %s' lists the versions", g.Resource))})
	}
	plan := g.Env.NewPlan()
	plan.Steps = []rollout.Step{rollout.NewStep("reserve the files", names(g.Nodes), g.reserve, nil)}
	if others := slices.DeleteFunc(all, func(name string) bool { return g.node(name) != nil }); len(others) > 0 {
		plan.Finally = report.List{report.NewWarning(codeNote, fmt.Sprintf("The files on %s were not changed, because that version is only on %s. "+
			"To give all nodes the restored files, run 'pcs resource files sync %s from=%s --force'",
			strings.Join(others, ", "), strings.Join(names(g.Nodes), ", "), g.Resource, g.Nodes[0].Name))}
	}
	var reports report.List
	updates := map[*Node]update{}
	for _, n := range g.passiveFirst() {
		preview, err := g.do(ctx, n, api.FileRequest{Action: api.FilesPreview, Version: version})
		if err != nil {
			return nil, err
		}
		// Deleting what the run has added is the purpose of the command.
		reports = append(reports, g.review(n, slices.DeleteFunc(slices.Clone(preview.Changes), func(c api.FileChange) bool { return !c.IsNewer }))...)
		if preview.Changes == nil {
			reports = append(reports, report.NewInfo(codeProgress, n.Name+": the files are already as in the version "+version))
			continue
		}
		updates[n] = update{changes: preview.Changes, install: g.request(n, api.FileRequest{Action: api.FilesRestore, Version: version})}
	}
	g.addUpdates(plan, nil, updates)
	return plan, g.Env.Conclude(reports)
}

func names(nodes []*Node) (list []string) {
	for _, n := range nodes {
		list = append(list, n.Name)
	}
	return list
}

// passiveFirst returns the nodes, with those on which the resource runs at the end.
func (g *Group) passiveFirst() (nodes []*Node) {
	for _, isActive := range []bool{false, true} {
		for _, n := range g.Nodes {
			if n.IsActive == isActive {
				nodes = append(nodes, n)
			}
		}
	}
	return nodes
}

// review returns the errors for the changes that are impossible, or that lack consent.
func (g *Group) review(n *Node, changes []api.FileChange) (reports report.List) {
	if at := slices.IndexFunc(changes, files.ReplacesDirectory); at >= 0 {
		c := changes[at]
		reports = append(reports, report.NewError(codeFailed,
			fmt.Sprintf("%s: %s is a %s, and would become a %s. Move it away first, or exclude it", n.Name, c.Path, c.Old.Kind, c.New.Kind)))
	}
	if risky := slices.DeleteFunc(slices.Clone(changes), func(c api.FileChange) bool { return !files.NeedsConsent(c) }); len(risky) > 0 {
		reports = append(reports, report.NewOverridable(codeConsent, n.Name+": this would "+files.DescribeAll(risky), report.Force, g.Env.Force))
	}
	return reports
}

// obstacles returns the errors for the changes that a node could not make, for example because it lacks an owner.
func (g *Group) obstacles(ctx context.Context, n *Node, changes []api.FileChange) (reports report.List) {
	const maxSamples = 100 // for one request
	samples := files.Samples(n.manifest.Roots, changes)
	for chunk := range slices.Chunk(samples, maxSamples) {
		response, err := g.call(ctx, n, api.FileRequest{Action: api.FilesCheck, Changes: chunk})
		if err != nil {
			return report.List{report.NewError(codeFailed, err.Error())}
		}
		for _, text := range response.Obstacles {
			reports = append(reports, report.NewError(codeFailed, n.Name+": "+printable.Line(text)))
		}
		if reports != nil {
			break
		}
	}
	return reports
}

// testStep tests the present files. The first step of a plan also reserves all nodes.
func (g *Group) testStep(n *Node, isFirst bool) rollout.Step {
	return rollout.NewStep("test the files", []string{n.Name}, func(ctx context.Context) error {
		if !isFirst {
			g.progress("%s: the files are already the same", n.Name)
		} else if err := g.reserve(ctx); err != nil {
			return err
		}
		_, err := g.do(ctx, n, api.FileRequest{Action: api.FilesTest})
		if err != nil && isFirst {
			g.progress("Nothing was copied or reloaded")
		}
		return err
	}, nil)
}

// changeStep returns a step that updates a node, and that is rolled back if it or a later step fails.
func (g *Group) changeStep(n *Node, u update) rollout.Step {
	description, isInstalled := files.DescribeAll(u.changes), false
	return rollout.NewStep(description+"; then test the files", []string{n.Name}, func(ctx context.Context) error {
		g.progress("%s: %s", n.Name, description)
		if u.prepare != nil {
			if err := u.prepare(ctx); err != nil {
				return err
			}
		}
		err := u.install(ctx)
		if isInstalled = err == nil; isInstalled {
			g.changed = append(g.changed, n.Name)
			g.progress("%s: done. The former state is kept as the version %s", n.Name, g.Run)
		}
		return err
	}, func(ctx context.Context) {
		switch _, err := g.call(ctx, n, api.FileRequest{Action: api.FilesRollBack}); {
		case err != nil:
			g.Env.Report(report.NewError(codeFailed, fmt.Sprintf("%v. The node may have some of the new files. When it is back, run the command "+
				"again, or run 'pcs resource files restore %s version=%s'", err, g.Resource, g.Run)))
		case isInstalled:
			g.progress("%s: the files were put back", n.Name)
		}
	})
}

// reloadStep reloads one node after the other, and stops at the first failure. source is nil for a restoration.
func (g *Group) reloadStep(nodes []*Node, source *Node) rollout.Step {
	return rollout.NewStep("reload the service if it runs there", names(nodes), func(ctx context.Context) error {
		for _, n := range nodes {
			response, err := g.do(ctx, n, api.FileRequest{Action: api.FilesReload})
			if err != nil {
				g.Env.Report(report.NewError(codeFailed, "The files are in place, but not in effect on "+n.Name+". Correct the problem, and run the command again"+
					g.wayBack(source)))
				return err
			}
			if response.NeedsRestart {
				g.RestartDue = append(g.RestartDue, n.Name)
			}
			if response.Result != "" {
				g.progress("%s: %s", n.Name, response.Result)
			}
		}
		if g.RestartDue != nil {
			commands := []string{g.RestartCommand}
			if g.RestartsByNode {
				commands = nil
				for _, node := range g.RestartDue {
					commands = append(commands, g.RestartCommand+" "+node)
				}
			}
			g.Env.Report(report.NewWarning(CodeRestartDue, "To apply the files, run '"+strings.Join(commands, "', and then '")+"'"))
		}
		return nil
	}, nil)
}

// wayBack returns a sentence with the commands that revert this run, or "" if it has replaced nothing. The source keeps no version, so
// it gets its old files from another node.
func (g *Group) wayBack(source *Node) string {
	if g.changed == nil {
		return ""
	}
	text := fmt.Sprintf(". To go back instead, run 'pcs resource files restore %s version=%s'", g.Resource, g.Run)
	if source != nil {
		text += fmt.Sprintf(", and then, to remove the changes from %s too, 'pcs resource files sync %s from=%s --force'",
			source.Name, g.Resource, g.changed[0])
	}
	return text
}

// unknownGrants returns an error if changes have ACLs or capabilities that one of the nodes cannot handle. That node may have others,
// which gives a warning.
func unknownGrants(source, target *Node, changes []api.FileChange) report.List {
	for _, n := range []*Node{source, target} {
		if n.manifest.HasGrants || changes == nil {
			continue
		}
		text := n.Name + ": it runs an earlier release of gpcs, whose copies lose ACLs and capabilities"
		if at := slices.IndexFunc(changes, files.InvolvesGrants); at >= 0 {
			return report.List{report.NewError(codeFailed, fmt.Sprintf("%s, and %s has some. Upgrade that node first", text,
				printable.Line(changes[at].Path)))}
		}
		return report.List{report.NewWarning(codeNote, text)}
	}
	return nil
}

// unmatchedRoots warns about the paths of the source that are neither compared with the target nor copied to it.
func unmatchedRoots(source, target *Node) (warnings report.List) {
	for _, root := range source.manifest.Roots {
		if !slices.Contains(target.manifest.Roots, root) {
			warnings = append(warnings, report.NewWarning(codeNote, fmt.Sprintf("%s: %s is left out, because that node uses another path", target.Name, root)))
		}
	}
	return warnings
}
