package jobs

import (
	"context"
	"errors"
	"fmt"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/cib/rebootjob"
)

// awaitsUpdate reports whether this node has a part in an update that has no result yet. After an abort, only the updating
// node has. job may be nil.
func (s *Service) awaitsUpdate(job *rebootjob.Job) bool {
	n := job.Updating()
	return n != nil && (job.Unfinished() || n.Name == s.opts.NodeName)
}

// advanceUpdate performs this node's part of the "updating" phase. It starts the update, or returns the step that
// records its result. job is the job in c, and n is this node's entry.
func (s *Service) advanceUpdate(ctx context.Context, c reboot.Cluster, job *rebootjob.Job, n *rebootjob.Node,
	bootID string) *reboot.Step {
	status, failure := s.opts.Host.updates.Status()
	switch {
	case failure != nil:
	case n.BootID != bootID:
		failure = errors.New("the host has restarted, so the update may be incomplete")
	case status.Job == job.ID && status.Running:
		return nil
	case status.Job == job.ID:
		failure = status.Failure
	default:
		err := s.startUpdate(ctx, job)
		if err == nil || ctx.Err() != nil {
			return nil
		}
		failure = fmt.Errorf("it was not started: %w", err)
	}
	return reboot.FinishUpdate(c, n.Name, failure)
}

// startUpdate starts the update of a job if the DC's CIB still asks for it.
func (s *Service) startUpdate(ctx context.Context, job *rebootjob.Job) error {
	if err := s.checkWithDC(ctx, job.ID, reboot.CheckUpdate); err != nil {
		return err
	}
	if err := s.opts.Host.updates.Start(ctx, job.ID); err != nil {
		return err
	}
	s.opts.Log.Info("started the update of a rolling reboot", "user", job.User, "log", api.UpdateLog)
	return nil
}

// revokeUpdate deletes the command of a job that has ended. job may be nil.
func (s *Service) revokeUpdate(job *rebootjob.Job) {
	if job == nil || !job.HasUpdate || job.Unfinished() || job.ID == s.revokedJob {
		return
	}
	s.revokedJob = job.ID
	if err := s.opts.Host.updates.Revoke(job.ID); err != nil {
		s.opts.Log.Warn("failed to delete the update command of a rolling reboot", "err", err)
	}
}

// UpdateOutput returns the end of the output of the latest job's update, if that update is running or has failed.
// The caller must have checked the user's permission.
func (s *Service) UpdateOutput(ctx context.Context) (api.UpdateOutput, error) {
	job := rebootjob.Read(s.opts.Cluster.Document())
	n := job.IncompleteUpdate()
	if n == nil {
		return api.UpdateOutput{}, nil
	}
	for _, response := range s.query(ctx, hostQuery{Job: job.ID, OutputOf: n.Name}) {
		if response.Host.Node == n.Name {
			return api.UpdateOutput{Node: n.Name, Output: response.Output}, nil
		}
	}
	return api.UpdateOutput{}, &api.Error{Code: api.CodeNotRunning, Message: "node " + n.Name + " did not respond"}
}
