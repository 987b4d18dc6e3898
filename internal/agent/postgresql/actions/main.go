package actions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/ocf"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// Exit codes of OCF 1.1.
const (
	success          = 0
	errGeneric       = 1
	errUnimplemented = 3
	errInstalled     = 5
	errConfigured    = 6
	notRunning       = 7
	runningPromoted  = 8
	failedPromoted   = 9
)

// failure is an error with an exit code other than errGeneric.
type failure struct {
	code int
	error
}

// Call is one invocation of the agent.
type Call struct {
	Program        string // argv[0]
	Action         string
	Getenv         func(name string) string
	Root           paths.Root
	Stdout, Stderr io.Writer
	Tool           ocf.Program // runs Pacemaker tools
	// FeatureLevel returns the feature level that all members of the cluster use, or 0 if it is unknown.
	FeatureLevel func(context.Context) int

	host host // nil for linuxHost
}

// IsProgram reports whether argv[0] selects this agent.
func IsProgram(program string) bool {
	return strings.HasSuffix(program, "/resource.d/"+trait.PostgreSQL.Provider+"/"+trait.PostgreSQL.Type)
}

func (c Call) param(name string) string { return c.Getenv("OCF_RESKEY_" + name) }
func (c Call) meta(name string) string  { return c.param("CRM_meta_" + name) }
func (c Call) primitive() string        { return model.BaseName(c.Getenv("OCF_RESOURCE_INSTANCE")) }
func (c Call) isProbe() bool            { return c.Action == "monitor" && cmp.Or(c.meta("interval"), "0") == "0" }

func (c Call) logf(format string, args ...any) {
	fmt.Fprintf(c.Stderr, "INFO: %s\n", fmt.Sprintf(format, args...))
}

// configuredTimeout returns the time after which the cluster would kill the action.
func (c Call) configuredTimeout() time.Duration {
	ms, err := strconv.Atoi(c.meta("timeout"))
	if err != nil || ms <= 0 {
		return time.Minute
	}
	return time.Duration(ms) * time.Millisecond
}

// timeout returns the time after which the action gives up, shortly before the cluster would kill it.
func (c Call) timeout() time.Duration { return c.configuredTimeout() * 19 / 20 }

// Run runs the action and returns the exit code.
func (c Call) Run(ctx context.Context) int {
	if c.host == nil {
		c.host = linuxHost{c.Root}
		c.logViolations()
	}
	code, err := c.run(ctx)
	if err == nil {
		return code
	}
	fmt.Fprintf(c.Stderr, "%s%s\n", cmp.Or(c.Getenv("OCF_EXIT_REASON_PREFIX"), "ocf-exit-reason:"), err)
	if c.Action == "notify" {
		return success
	}
	f := failure{code: errGeneric}
	errors.As(err, &f)
	return f.code
}

func (c Call) run(ctx context.Context) (int, error) {
	params, paramsErr := postgresql.ParseParams(c.param)
	action, ok := map[string]func(*instance, context.Context) error{
		"start":        (*instance).start,
		"stop":         (*instance).stop,
		"monitor":      (*instance).monitorUnlessExcused,
		"notify":       (*instance).notify,
		"promote":      (*instance).promote,
		"demote":       (*instance).demote,
		"reload-agent": (*instance).reload,
	}[c.Action]
	backgroundAction, isBackground := map[string]func(*instance, context.Context) error{
		jobAction: (*instance).runJob, archiveProcess.action: (*instance).runArchiveRound,
		slotProcess.action: (*instance).runSlotRound, watchProcess.action: (*instance).runWatch,
		resumeProcess.action: (*instance).runResume, checkProcess.action: (*instance).runPgBouncerCheck,
	}[c.Action]
	if isBackground {
		action, ok = backgroundAction, true
	}
	var paramsProblem error
	if errors.As(paramsErr, new(postgresql.DefaultUsedError)) && c.Action != "validate-all" {
		paramsProblem = fmt.Errorf("the agent uses a default instead of an invalid parameter: %w", paramsErr)
		paramsErr = nil
	}
	isStopping := c.Action == "stop" || c.Action == "demote"
	switch {
	case c.Action == "meta-data":
		_, err := io.WriteString(c.Stdout, postgresql.Metadata)
		return success, err
	case c.isPreparation():
		return success, c.runPreparation(ctx, params)
	case releaseActions[c.Action] != nil:
		return success, c.runRelease(ctx, params)
	case !ok && c.Action != "validate-all":
		return 0, failure{errUnimplemented, fmt.Errorf("the agent has no action %q", c.Action)}
	case paramsErr != nil && !isStopping && !c.isProbe():
		return 0, failure{errConfigured, paramsErr}
	case !ok:
		return success, nil
	case c.Action == "start":
		if err := c.checkClone(); err != nil {
			return 0, failure{errConfigured, err}
		}
	}
	if !isBackground {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.timeout())
		defer cancel()
	}
	i, err := openInstance(ctx, c, params)
	switch { // without a data directory of its own, there is no server
	case errors.Is(err, errUnreachable):
		return 0, err
	case i == nil && c.isProbe():
		return notRunning, nil
	case i == nil && isStopping:
		return success, nil
	case i == nil, err != nil && !isStopping && !c.isProbe():
		return 0, failure{errInstalled, err}
	}
	i.paramsProblem = paramsProblem
	if err := i.host.assumeOwner(i.server.Owner); err != nil {
		return 0, err
	}
	if err := action(i, ctx); err != nil {
		return 0, err
	}
	return i.exitCode, nil
}

func (c Call) checkClone() error {
	promoted := cmp.Or(c.meta("promoted_max"), c.meta("master_max"))
	if promoted != "1" || !value.BoolOr(c.meta("notify"), false) || cmp.Or(c.meta("clone_node_max"), "1") != "1" {
		return errors.New("the resource must be a promotable clone with notify=true, " +
			"one instance per node and one primary")
	}
	return nil
}
