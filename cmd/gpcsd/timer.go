package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/paths"
	"gpcs/internal/engine/runner"
)

const (
	// timerRetryDelay is the pause before a report is repeated.
	timerRetryDelay = 250 * time.Millisecond
	// timerEndTimeout limits the report of a job's end. It covers a restart of gpcsd and the election of a DC.
	timerEndTimeout = 20 * time.Second
)

// runTimer runs "gpcsd timer begin|end TIMER", which systemd runs before and after the job of a timer. The job starts only if "begin"
// succeeds, so that waits for the cluster without a limit.
func runTimer(args []string) error {
	run := api.TimerRun{Invocation: os.Getenv("INVOCATION_ID")}
	if len(args) != 2 || args[0] != "begin" && args[0] != "end" || run.Invocation == "" {
		return errors.New("only systemd runs 'gpcsd timer'")
	}
	if run.Timer, run.HasEnded = args[1], args[0] == "end"; run.HasEnded {
		run.Failure = describeJobFailure(os.Getenv("SERVICE_RESULT"), os.Getenv("EXIT_CODE"), os.Getenv("EXIT_STATUS"))
	}
	c := client.New(client.Options{Root: paths.FromEnv(), Timeout: timerEndTimeout})
	defer c.Close()
	for began, printed := time.Now(), ""; ; time.Sleep(timerRetryDelay) {
		result, err := c.Local().ReportTimerRun(context.Background(), run)
		switch {
		case err == nil && result.RanOn != "":
			fmt.Fprintf(os.Stderr, "Skipping this run, because %s has already started it. Check the clocks of both nodes\n", result.RanOn)
			os.Exit(runner.TimerSkipStatus)
		case err == nil:
			return nil
		case run.HasEnded && time.Since(began) > timerEndTimeout:
			return fmt.Errorf("the cluster has not recorded the end of this run: %s", client.Reason(err))
		case client.Reason(err) != printed:
			printed = client.Reason(err)
			fmt.Fprintln(os.Stderr, "Waiting for the cluster to record this run:", printed)
		}
	}
}

// describeJobFailure returns api.TimerRun.Failure for the variables that systemd.exec(5) describes.
func describeJobFailure(result, exitCode, exitStatus string) string {
	switch {
	case result == "timeout":
		return "has exceeded the timeout of its unit"
	case exitCode == "killed" || exitCode == "dumped":
		return "was interrupted by SIG" + exitStatus
	case result == "success":
		return ""
	case result == "exit-code" && exitStatus != "" && exitStatus != "0":
		return "has failed with exit status " + exitStatus
	}
	return "has failed with the result " + result
}
