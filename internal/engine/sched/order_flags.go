package sched

import (
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// flagsForOrdering returns the flags of an action for an ordering on node n. A clone action is runnable if it is
// runnable on any node.
func (oa *orderApplier) flagsForOrdering(a *action, n *node) actionFlags {
	if a.rsc == nil {
		return a.flags
	}
	flags := oa.actionFlags(a, nil)
	if n == nil || a.rsc.Kind != model.Clone {
		return flags
	}
	return oa.actionFlags(a, n) | flags&runnable
}

// actionFlags returns the flags of an action. For a group, clone or bundle, they are derived from the actions of its
// children.
func (ws *workspace) actionFlags(a *action, n *node) actionFlags {
	if a.rsc == nil {
		return a.flags
	}
	switch a.rsc.Kind {
	case model.Group:
		return ws.groupFlags(a, n)
	case model.Clone, model.Bundle:
		return ws.cloneFlags(a, n)
	}
	return a.flags
}

// plainTask maps a completion pseudo-action such as "running" to the task that it completes, such as "start". Other
// tasks are returned unchanged.
func plainTask(task string) string {
	switch task {
	case taskRunning:
		return ophistory.Start
	case taskStopped:
		return ophistory.Stop
	case taskPromoted:
		return ophistory.Promote
	case taskDemoted:
		return ophistory.Demote
	}
	return task
}

func (ws *workspace) groupFlags(a *action, n *node) actionFlags {
	flags := optional | runnable | pseudo
	task := plainTask(a.task)
	for _, m := range a.rsc.Children {
		ma := m.find("", task, n)
		if ma == nil {
			if task != ophistory.Stop && task != ophistory.Demote {
				flags &^= runnable
			}
			continue
		}
		mf := ws.actionFlags(ma, n)
		if flags&optional != 0 && mf&optional == 0 {
			flags &^= optional
			a.clear(optional)
		}
		if task != a.task && flags&runnable != 0 && mf&runnable == 0 {
			flags &^= runnable
			a.clear(runnable)
		}
	}
	return flags
}

func (ws *workspace) cloneFlags(a *action, n *node) actionFlags {
	if flags, ok := a.cachedFlags(n); ok {
		if flags&optional == 0 {
			a.clear(optional)
		}
		if flags&runnable == 0 && n == nil {
			a.clear(runnable)
		}
		return flags
	}
	flags := ws.flagsOfInstances(a, n)
	a.cacheFlags(n, flags, len(ws.Nodes))
	return flags
}

func (ws *workspace) flagsOfInstances(a *action, n *node) actionFlags {
	flags := optional | runnable | pseudo
	task := originalTask(a)
	anyRunnable := false
	list := a.rsc.instances()
	if a.rsc.Kind == model.Bundle && a.rsc.InnerClone != nil &&
		(task == ophistory.Promote || task == ophistory.Demote || a.task == ophistory.Notify || a.task == taskNotified) {
		list = a.rsc.InnerClone.Children // these actions belong to the primitives inside the containers
	}
	for _, k := range list {
		at := n
		if k.Kind != model.Primitive {
			at = nil
		}
		ka := k.find("", task, at)
		if ka == nil {
			continue
		}
		kf := ws.actionFlags(ka, n)
		if flags&optional != 0 && kf&optional == 0 {
			flags &^= optional
			a.clear(optional)
		}
		anyRunnable = anyRunnable || kf&runnable != 0
	}
	if !anyRunnable {
		flags &^= runnable
		if n == nil {
			a.clear(runnable)
		}
	}
	return flags
}

// originalTask returns the instance task that corresponds to a clone's pseudo-action or notification. For a cloned
// group, completion tasks are kept, because groups have those pseudo-actions too.
func originalTask(a *action) string {
	task := a.task
	if task == ophistory.Notify || task == taskNotified {
		if i := strings.LastIndex(a.key, "_notify_"); i >= 0 {
			task = strings.TrimSuffix(a.key[i+len("_notify_"):], "_0")
		}
	}
	if a.rsc.Kind == model.Clone && len(a.rsc.Children) > 0 && a.rsc.Children[0].Kind == model.Group {
		return task
	}
	return plainTask(task)
}
