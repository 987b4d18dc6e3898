package server

import (
	"context"
	"fmt"
	"strconv"
)

// This file protects prepared transactions. PostgreSQL does not start if it has more of them than max_prepared_transactions.

const settingMaxPrepared = "max_prepared_transactions"

// preparedLimits returns the value of settingMaxPrepared in the files, and the one of the last start. Both are 0 after an error.
func (s *Server) preparedLimits(ctx context.Context) (next, last uint64) {
	control, err := s.ReadControl(ctx)
	if last = control.sharedLimits()[settingMaxPrepared]; err != nil || last == 0 {
		return 0, 0
	}
	text, _ := s.configured(ctx, settingMaxPrepared) // the text is empty after an error
	if next, err = strconv.ParseUint(text, 10, 32); err != nil {
		return 0, 0
	}
	return next, last
}

// RestartObstacle says why the running primary could not restart with the limit in its files, or returns "".
func (s *Server) RestartObstacle(ctx context.Context) string {
	next, last := s.preparedLimits(ctx)
	if next >= last {
		return ""
	}
	text, _ := s.query(ctx, "select count(*) from pg_prepared_xacts") // keptPreparedLimit still protects the start
	if count, _ := strconv.ParseUint(text, 10, 32); count > next {
		return fmt.Sprintf("%s is now %d, but the number of prepared transactions is %d. First commit or roll back those in "+
			"pg_prepared_xacts, or raise the setting", settingMaxPrepared, next, count)
	}
	return ""
}

// keptPreparedLimit returns the setting with which a stopped server keeps its old limit, if the new one is too low. A clean
// shutdown stores each prepared transaction in a file. After a crash, the server is a standby, which keeps all limits.
func (s *Server) keptPreparedLimit(ctx context.Context) []string {
	if count := uint64(len(listDir(s.inData("pg_twophase")))); count > 0 {
		if next, last := s.preparedLimits(ctx); next < min(count, last) {
			return []string{fmt.Sprint(settingMaxPrepared, "=", last)}
		}
	}
	return nil
}
