package drill

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rebootjob"
)

// CheckRequest returns an error if a request is invalid in any cluster.
func CheckRequest(r api.DrillRequest) error {
	for _, name := range r.Scenarios {
		if !slices.Contains(drilljob.Scenarios, drilljob.Scenario(name)) {
			return fmt.Errorf("unknown scenario %q: expected standby, kill, fence or cut", name)
		}
	}
	kills, timeout := slices.Contains(r.Scenarios, string(drilljob.Kill)), time.Duration(r.TimeoutS)*time.Second
	switch {
	case r.Do != api.DrillStart && r.Do != api.DrillAbort:
		return fmt.Errorf("unknown action %q: expected start or abort", r.Do)
	case kills && r.Resource == "":
		return errors.New("the kill scenario needs the resource to kill. Specify it with --resource")
	case !kills && r.Resource != "":
		return errors.New("--resource applies only to the kill scenario")
	case timeout != 0 && (timeout < reboot.MinTimeout || timeout > reboot.MaxTimeout):
		return errors.New("the timeout must be from 10 seconds to 24 hours")
	case r.Probe != "":
		_, err := ParseProbe(r.Probe)
		return err
	}
	return nil
}

// ParseProbe parses and validates the URL of a probe.
func ParseProbe(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err == nil && u.User != nil {
		return nil, errors.New("the probe must not contain a user or password, because it is stored in the CIB")
	}
	// A program gets no arguments, so that no secret is stored in the CIB.
	if err == nil && u.Scheme == "exec" && strings.HasPrefix(u.Path, "/") && text == "exec:"+u.Path && !strings.ContainsAny(u.Path, " \t") {
		return u, nil
	}
	if err == nil && u.Hostname() != "" {
		port, portErr := strconv.ParseUint(u.Port(), 10, 16)
		hasPort, onlyHost := portErr == nil && port > 0, text == u.Scheme+"://"+u.Host
		if u.Scheme == "http" && (hasPort || u.Port() == "") || u.Scheme == "tcp" && hasPort && onlyHost ||
			u.Scheme == "icmp" && u.Port() == "" && onlyHost {
			return u, nil
		}
	}
	return nil, fmt.Errorf("invalid probe %q: expected tcp://HOST:PORT, http://HOST[:PORT]/PATH, icmp://HOST or exec:/PATH without arguments",
		drilljob.MaskProbe(text))
}

// Control returns the update that starts or aborts a drill, or the reason to refuse the request. id is the ID of a new
// job. An abort needs neither id nor c.Hosts.
func Control(c Cluster, request api.DrillRequest, id string) (*reboot.Step, error) {
	if err := CheckRequest(request); err != nil {
		return nil, err
	}
	job := drilljob.Read(c.Doc)
	switch {
	case request.Do == api.DrillAbort:
		return abort(c, job, request.User)
	case job.IsRunning():
		return nil, fmt.Errorf("a drill by %s is already running. See 'pcs cluster drill --status'", job.User)
	case rebootjob.Read(c.Doc).Unfinished():
		return nil, errors.New("a rolling reboot has not finished. See 'pcs cluster reboot --status'")
	}
	job = &drilljob.Job{ID: id, TimeoutS: cmp.Or(int64(request.TimeoutS), int64(reboot.DefaultTimeout/time.Second)),
		Report: drilljob.Report{State: drilljob.Running, Cluster: c.State.ClusterName, User: request.User,
			StartedMS: c.Now.UnixMilli(), Probe: request.Probe, Resource: request.Resource}}
	r, err := newRun(c, job)
	if err != nil {
		return nil, err
	}
	r.forgetFencings()
	if err := r.checkHealth(); err != nil {
		return nil, fmt.Errorf("a drill needs a healthy cluster without failed actions, but %w", err)
	}
	if err := cmp.Or(r.checkResource(), r.checkHosts()); err != nil {
		return nil, err
	}
	if err := r.plan(request, c.Tolerance); err != nil {
		return nil, err
	}
	r.recordBootIDs()
	return r.store("start"), nil
}

// checkResource returns an error if the job's resource is not one that the kill scenario can kill.
func (r *run) checkResource() error {
	id := r.job.Resource
	i := slices.IndexFunc(r.Model.All, func(k *model.Resource) bool { return k.ConfiguredID() == id && !k.Removed })
	switch {
	case id == "":
	case i < 0:
		return fmt.Errorf("resource %q does not exist", id)
	case r.Model.All[i].Kind != model.Primitive || r.Model.All[i].Top().Kind == model.Bundle:
		return fmt.Errorf("cannot kill %s. Specify a primitive resource that is not in a bundle", id)
	}
	return nil
}

// forgetFencings makes the job ignore all fencings that have completed.
func (r *run) forgetFencings() {
	for _, f := range r.newFencings() {
		r.job.LastFencingMS = max(r.job.LastFencingMS, f.CompletedMS)
	}
}

// recordBootIDs makes the job expect the boot IDs that the hosts have reported.
func (r *run) recordBootIDs() {
	if r.job.BootIDs == nil {
		r.job.BootIDs = map[string]string{}
	}
	for _, h := range r.hosts {
		r.job.BootIDs[h.Node] = h.BootID
	}
}

// abort lets the step in progress restore the cluster, and ends the drill after it. A second abort does not wait.
func abort(c Cluster, job *drilljob.Job, user string) (update *reboot.Step, err error) {
	switch {
	case !job.IsRunning():
		return nil, errors.New("no drill is running")
	case !c.State.View.Quorate:
		// The abort would be overwritten when this node rejoins, and the drill would continue.
		return nil, errors.New("this node has no quorum, so it cannot abort the drill. Try a node that has quorum")
	}
	r, err := newRun(c, job)
	if err != nil {
		return nil, err
	}
	repeated := job.Aborting
	job.Aborting = true
	switch {
	case !r.isInjected():
		update = r.finish()
	case repeated:
		job.Unrestored = "the step on " + r.step.Node + " to end"
		update = r.finish()
	default:
		if r.step.Scenario == drilljob.Standby && r.step.Phase != drilljob.PhaseRestoring {
			r.beginRestoring()
		}
		update = r.store("abort requested by %s", user)
	}
	update.Request.User = user
	return update, nil
}
