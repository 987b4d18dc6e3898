package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// layout describes how the constraints and groups tie the enabled primitives together.
type layout struct {
	c    *model.Cluster
	deps dependencies
	// resources omits fence devices, remote connections and the parts of bundles.
	resources []*model.Resource
	// stack maps the configured ID of a primitive to a number that it shares with all that are colocated with it,
	// directly or indirectly, in either direction.
	stack map[string]int
	// hasRule is true for a top-level resource that a rule places, which can take the place of a colocation.
	hasRule map[*model.Resource]bool
}

func layoutOf(c *model.Cluster, deps dependencies) layout {
	l := layout{c: c, deps: deps, stack: map[string]int{}, hasRule: map[*model.Resource]bool{}}
	neighbors := map[string][]string{}
	for id, list := range deps.with {
		for _, d := range list {
			other := d.on.ConfiguredID()
			neighbors[id], neighbors[other] = append(neighbors[id], other), append(neighbors[other], id)
		}
	}
	for i, r := range primitives(c) {
		if !r.IsFenceDevice && !r.IsRemoteConnection && !isBundled(r) && r.TargetRole != model.RoleStopped {
			l.resources = append(l.resources, r)
		}
		for queue := []string{r.ConfiguredID()}; len(queue) > 0; queue = queue[1:] {
			if l.stack[queue[0]] == 0 {
				l.stack[queue[0]], queue = i+1, append(queue, neighbors[queue[0]]...)
			}
		}
	}
	for _, location := range c.Locations() {
		if location.Rule != nil && location.Resource != nil {
			l.hasRule[location.Resource.Top()] = true
		}
	}
	return l
}

func (l layout) stackOf(r *model.Resource) int { return l.stack[r.ConfiguredID()] }

func (l layout) filter(keep func(*model.Resource) bool) []*model.Resource {
	return slices.DeleteFunc(slices.Clone(l.resources), func(r *model.Resource) bool { return !keep(r) })
}

// relation reports whether list contains r, and whether it does so in the promoted role.
func relation(list []dependency, r *model.Resource) (exists, promoted bool) {
	for _, d := range list {
		if d.on.ConfiguredID() == r.ConfiguredID() {
			exists, promoted = true, promoted || d.promoted
		}
	}
	return exists, promoted
}

func (l layout) startsAfter(r, first *model.Resource) bool {
	exists, _ := relation(reachable(r, l.deps.after), first)
	return exists
}

// suspicion returns the severity of a setting that can be intended: a note, or a warning once r has failed.
func suspicion(c *model.Cluster, r *model.Resource) finding.Severity {
	if slices.ContainsFunc(c.FailedOps, func(op model.FailedOp) bool {
		return op.Resource != nil && op.Resource.ConfiguredID() == r.ConfiguredID()
	}) {
		return finding.Warning
	}
	return finding.Note
}

// checkLinks finds resources that belong together, but lack a colocation or an ordering, or have the wrong one.
func checkLinks(l layout) []finding.Finding {
	return slices.Concat(l.checkPromotion(), l.checkLooseResources(), l.checkStartOrder(), l.checkLockManager(), l.checkWeakConstraints(),
		checkCloneConstraints(l.c))
}

// checkPromotion finds resources that follow the promoted instance of a clone only in time or only in place.
func (l layout) checkPromotion() []finding.Finding {
	var found []finding.Finding
	clones := l.filter(func(r *model.Resource) bool { return r.Promotable && r.Top().PromotedMax < r.Top().CloneMax })
	replicators := l.filter(isDRBD)
	for _, r := range l.resources {
		if len(clones) == 0 || isCloned(r) || !isAddress(r) && !isStorage(r) && r.Parent != nil {
			continue
		}
		id, top, after, with := r.ConfiguredID(), r.Top().ID, reachable(r, l.deps.after), reachable(r, l.deps.with)
		for _, primary := range clones {
			clone := primary.Top().ID
			isOrdered, followsPromotion := relation(after, primary)
			isColocated, isWithPromoted := relation(with, primary)
			isOnDevice := len(replicators) == 1 && isDRBD(primary) && strings.HasPrefix(l.c.Params(r, nil).Get("device"), "/dev/drbd")
			severity := suspicion(l.c, r)
			if isOnDevice || isStorage(r) && isDRBD(primary) {
				severity = finding.Warning
			}
			if (isWithPromoted || isOnDevice) && !followsPromotion && (isOrdered || isStorage(r) || !isAddress(r) && isDRBD(primary)) {
				f := finding.New(severity, finding.DependencyMissing, "%s can start before %s is promoted", id, clone).ForResource(id).About("after " + clone)
				if isOrdered {
					f = f.WithEvidence("it is ordered after the start of the clone, not after its promotion")
				} else {
					f = f.WithEvidence("it needs the promoted instance, but is not ordered after it")
				}
				found = append(found, f.WithFix("add an ordering with first action promote for %s and then action start for %s", clone, top))
			}
			if (isOnDevice || followsPromotion && (isStorage(r) || isAddress(r))) && !isColocated && l.stackOf(r) != l.stackOf(primary) && !l.hasRule[r.Top()] {
				found = append(found, notWithPromoted(severity, r, primary).WithEvidence("it needs the promoted instance, but is not colocated with it"))
			}
		}
	}
	return found
}

func notWithPromoted(severity finding.Severity, r, primary *model.Resource) finding.Finding {
	top, clone := r.Top().ID, primary.Top().ID
	fix := remedy.Advise("if they belong together, colocate %s with the role Promoted of %s, and order it after the promotion", top, clone)
	if severity != finding.Note {
		fix = remedy.Run(remedy.Colocate{Resource: top, With: clone, WithRole: "Promoted"}).Or(fix)
	}
	return finding.New(severity, finding.ColocationRole, "%s can run on a node on which %s is not promoted", r.ConfiguredID(), clone).
		ForResource(r.ConfiguredID()).WithRemedy(fix)
}

// checkLooseResources finds a virtual IP or a file system that no service is colocated with, if it is evident which
// service is meant: one that is ordered with it, or the only service that has none.
func (l layout) checkLooseResources() []finding.Finding {
	var found []finding.Finding
	services, storage := l.filter(isService), indexStorage(l.c)
	hasService := map[int]bool{}
	for _, r := range primitives(l.c) { // including disabled and bundled services
		hasService[l.stackOf(r)] = hasService[l.stackOf(r)] || isService(r)
	}
	for _, isKind := range []func(*model.Resource) bool{isAddress, isFilesystem} {
		providers := l.filter(func(r *model.Resource) bool { return isKind(r) && !isCloned(r) })
		isServed := map[int]bool{}
		for _, r := range providers {
			isServed[l.stackOf(r)] = true
		}
		lacking := slices.DeleteFunc(slices.Clone(services), func(r *model.Resource) bool { return isServed[l.stackOf(r)] })
		for _, r := range providers {
			if hasService[l.stackOf(r)] || l.hasRule[r.Top()] || len(l.c.Nodes) < 2 {
				continue
			}
			service := l.intendedUser(r, lacking)
			if service == nil || isFilesystem(r) && isCloned(service) && !service.Promotable {
				continue
			}
			if slices.Contains(storage.providersOf(service, l.c.Params(service, nil)), r) {
				continue // see checkStorageOrder
			}
			const evidence = "no colocation or group ties it to any service"
			if _, isOrdered := relation(reachable(r, l.deps.after), service); service.Promotable && !isOrdered { // else see checkPromotion
				found = append(found, notWithPromoted(finding.Note, r, service).WithEvidence(evidence))
			} else if !service.Promotable {
				found = append(found, finding.DependencyMissing.Notef("%s can run on a node without %s", r.ID, service.Top().ID).
					ForResource(r.ID).About("loose").WithEvidence(evidence).
					WithFix("if they belong together, colocate them, or put them in one group"))
			}
		}
	}
	return found
}

// intendedUser returns the candidate that r is evidently meant for, or nil.
func (l layout) intendedUser(r *model.Resource, candidates []*model.Resource) *model.Resource {
	isLinked := func(from, to *model.Resource) bool {
		exists, _ := relation(l.deps.after[from.ConfiguredID()], to)
		return exists
	}
	for _, matches := range []func(*model.Resource) bool{
		func(s *model.Resource) bool { return isLinked(s, r) || isLinked(r, s) },
		func(s *model.Resource) bool { return s.Promotable && s.Top().PromotedMax < s.Top().CloneMax },
		func(s *model.Resource) bool { return !s.Promotable },
	} {
		list := slices.DeleteFunc(slices.Clone(candidates), func(s *model.Resource) bool { return !matches(s) })
		if len(list) > 0 && !slices.ContainsFunc(list, func(s *model.Resource) bool { return l.stackOf(s) != l.stackOf(list[0]) }) {
			return list[0]
		}
	}
	return nil
}

// checkStartOrder finds services that do not wait for the virtual IP or the file system that they are colocated with.
// Many services do not need their address to start, so an address counts only if the service names it or has failed.
func (l layout) checkStartOrder() []finding.Finding {
	var found []finding.Finding
	providers := map[int][]*model.Resource{}
	for _, r := range l.filter(func(r *model.Resource) bool { return !isCloned(r) && (isAddress(r) || isFilesystem(r)) }) {
		providers[l.stackOf(r)] = append(providers[l.stackOf(r)], r)
	}
	storage := indexStorage(l.c)
	for _, r := range l.resources {
		if len(providers[l.stackOf(r)]) == 0 || isCloned(r) || !isService(r) && !r.Has(trait.UsesVirtualIP) {
			continue
		}
		params, after, severity := l.c.Params(r, nil), reachable(r, l.deps.after), suspicion(l.c, r)
		for _, p := range providers[l.stackOf(r)] {
			isOrdered, _ := relation(after, p)
			if isOrdered && isAddress(p) && r.Has(trait.PrecedesVirtualIP) {
				found = append(found, finding.DependencyMissing.Notef("NFS clients can reach %s while %s is not exported", p.ID, r.ID).ForResource(r.ID).
					About("before "+p.ID).WithEvidence("the address starts before the export, so clients can get stale file handles during a move").
					WithFix("start %s after the exports", p.ID))
			}
			isWith, _ := relation(l.deps.with[r.ID], p)
			isFollowed, _ := relation(l.deps.with[p.ID], r)
			if isOrdered || !isWith && !isFollowed && p.Top() != r.Top() {
				continue
			}
			hasOther := slices.ContainsFunc(after, func(d dependency) bool { return d.on.Type == p.Type })
			f := finding.New(severity, finding.DependencyMissing, "%s can start before %s, which it may need", r.ID, p.ID).ForResource(r.ID).
				About("after " + p.ID)
			address, hasAddress := addressOf(p, l.c.Params(p, nil))
			switch name := parameterWith(params, address.String()); {
			case hasAddress && name != "" && !r.Has(trait.OnlyNamesAddress):
				f = f.WithEvidence("its parameter %s has the address of %s", name, p.ID)
			case hasOther || slices.Contains(storage.providersOf(r, params), p): // see checkStorageOrder
				continue
			case hasAddress && hasFailedToStart(l.c, r):
				f = f.WithEvidence("its start has failed, and a service cannot listen on %s before the node has that address", address)
			case isFilesystem(p):
				f = f.WithEvidence("%s mounts %s on the same node, but is not ordered first", p.ID, l.c.Params(p, nil).Get("directory"))
			default:
				continue
			}
			if p.Top() == r.Top() {
				found = append(found, f.WithFix("if it does, move %s before %s in the group %s", p.ID, r.ID, r.Top().ID))
			} else {
				found = append(found, f.WithFix("if it does, order %s after %s, and delete any opposite ordering", r.Top().ID, p.Top().ID))
			}
		}
	}
	return found
}

func hasFailedToStart(c *model.Cluster, r *model.Resource) bool {
	return slices.ContainsFunc(c.FailedOps, func(op model.FailedOp) bool { return op.Resource == r && op.Entry.Task == "start" })
}

// checkLockManager finds users of DLM that do not wait for it.
func (l layout) checkLockManager() []finding.Finding {
	var found []finding.Finding
	managers := l.filter(func(r *model.Resource) bool {
		return r.Type == trait.Controld.Type || strings.TrimSuffix(r.Type, ".service") == "dlm"
	})
	for _, r := range l.filter(func(r *model.Resource) bool { return usesDLM(l.c, r) }) {
		id := r.ConfiguredID()
		if len(managers) == 0 {
			found = append(found, finding.New(suspicion(l.c, r), finding.DependencyMissing, "%s needs DLM, which the cluster does not run", id).ForResource(id).
				About("DLM").WithEvidence("there is no enabled ocf:pacemaker:controld resource").
				WithFix("unless DLM is started in another way, create a clone of ocf:pacemaker:controld, and order %s after it", r.Top().ID))
		} else if !slices.ContainsFunc(managers, func(m *model.Resource) bool { return l.startsAfter(r, m) }) {
			found = append(found, finding.DependencyMissing.Warningf("%s can start before %s, which provides its locks", id, managers[0].ConfiguredID()).
				ForResource(id).About("DLM").WithEvidence("no ordering or group puts the lock manager first").
				WithFix("order %s after %s, and colocate them", id, managers[0].ConfiguredID()))
		}
	}
	return found
}

// followsRole reports whether a finite score makes an address follow a role of a promotable clone. The address then stays up during a
// takeover, which is why SUSE's template for SAP HANA has the score 2000.
func followsRole(dependent, primary *model.Resource, score int) bool {
	return isAddress(dependent) && primary.Top().Promotable && score > dependent.Stickiness
}

// checkWeakConstraints finds optional constraints that are all that ties a service to its storage or its address.
func (l layout) checkWeakConstraints() []finding.Finding {
	var found []finding.Finding
	isSingle := func(r *model.Resource, kinds ...func(*model.Resource) bool) bool {
		return r != nil && r.Kind == model.Primitive && !isCloned(r) && slices.ContainsFunc(kinds, func(is func(*model.Resource) bool) bool { return is(r) })
	}
	for _, e := range l.c.Section("constraints") {
		def := cib.ReadConstraint(e)
		dependent, primary, score := l.c.Named(def.Resource), l.c.Named(def.With), model.ParseScore(def.Score)
		if e.Tag == "rsc_colocation" && score > 0 && score < model.Infinity && dependent != nil && primary != nil &&
			(isSingle(primary, isStorage, isAddress) || isSingle(dependent, isStorage, isAddress)) && !l.hasRule[dependent.Top()] &&
			len(l.deps.requires[def.Resource]) == 0 && !followsRole(dependent, primary, score) {
			found = append(found, finding.DependencyMissing.Notef("%s can run on another node than %s", def.Resource, def.With).ForResource(def.Resource).
				About(def.ID).WithEvidence("%s has the score %d, which stickiness and location constraints can outweigh", def.ID, score).
				WithFix("if they must run together, use the score INFINITY"))
		}
		if first, then := l.c.Named(def.First), l.c.Named(def.Then); e.Tag == "rsc_order" && def.Kind.Or("") == "Optional" && isSingle(first, isStorage) &&
			then != nil && then.Top() != first.Top() {
			found = append(found, finding.DependencyMissing.Notef("%s keeps running while %s is stopped or restarted", def.Then, def.First).
				ForResource(def.Then).
				About(def.ID).WithEvidence("the ordering %s is optional", def.ID).WithFix("if it uses that storage, make the ordering mandatory"))
		}
	}
	return found
}
