package actions

import (
	"context"
	"os"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file gathers what distinguishes this host from the others. It only informs the status.

const (
	surveyFile = "survey"
	// examinationTimeout limits the connection to a user's database. Other actions queue behind the monitor.
	examinationTimeout = time.Second
)

// survey examines one of the databases if that is due, and returns all results. Only a monitor takes the time for that.
func (i *instance) survey(ctx context.Context, databases []string, stamp string) postgresql.Survey {
	results := postgresql.Survey{}
	if len(databases) == 0 {
		return results
	}
	i.runDir.load(surveyFile, &results)
	results.Keep(databases)
	database, isDue := results.Next(databases, stamp, time.Now())
	if !isDue || i.Action != "monitor" {
		return results
	}
	ctx, cancel := context.WithTimeout(ctx, examinationTimeout)
	defer cancel()
	lacks, err := i.server.SQL.FindLacks(ctx, database)
	if err != nil {
		i.logf("cannot examine the database %q: %v", database, err)
	}
	results.Record(database, lacks, err, stamp, time.Now())
	if err := i.runDir.store(surveyFile, results); err != nil {
		i.logf("%v", err)
	}
	return results
}

// surveyStandby adds to a status what the standby's host lacks. A catalog changes only with the replay.
func (i *instance) surveyStandby(ctx context.Context, state server.StandbyState, status *postgresql.Status) {
	results := i.survey(ctx, state.Databases, state.Replayed.String())
	status.Lacks, status.Unexamined = results.Lacks(), results.Unexamined()
}

// surveyPrimary returns the value of Status.Provides. It opens no session while the standbys lack nothing.
func (i *instance) surveyPrimary(ctx context.Context, v *view) postgresql.Needs {
	lacked, databases := v.StandbyNeeds()
	return i.survey(ctx, databases, string(lacked)).Provides(lacked, v.me.Status.Provides)
}

func (i *instance) describeCertificate(in postgresql.Inspection) postgresql.Certificate {
	hostName, _ := os.Hostname() // the node's name is usually the same
	return in.DescribeCertificate([]string{i.node(), hostName}, time.Now())
}
