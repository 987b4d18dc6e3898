package server

import (
	"context"
	"fmt"
	"strconv"
)

// PreparedLimit protects prepared transactions. PostgreSQL does not start if it has more of them than
// max_prepared_transactions.
type PreparedLimit struct {
	*installation
	data     *Data
	config   *Config
	sessions *Sessions
}

const settingMaxPrepared = "max_prepared_transactions"

// values returns the value of settingMaxPrepared in the files, and the one of the last start. Both are 0 after an
// error.
func (p *PreparedLimit) values(ctx context.Context) (next, last uint64) {
	control, err := p.data.ReadControl(ctx)
	last = control.sharedLimits()[settingMaxPrepared]
	if err != nil || last == 0 {
		return 0, 0
	}
	text, _ := p.config.value(ctx, settingMaxPrepared) // the text is empty after an error
	next, err = strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0, 0
	}
	return next, last
}

// RestartObstacle says why the running primary could not restart with the limit in its files, or returns "".
func (p *PreparedLimit) RestartObstacle(ctx context.Context) string {
	next, last := p.values(ctx)
	if next >= last {
		return ""
	}
	text, _ := p.sessions.query(ctx, "select count(*) from pg_prepared_xacts") // startSettings still protects the start
	if count, _ := strconv.ParseUint(text, 10, 32); count > next {
		return fmt.Sprintf("%s is now %d, but the number of prepared transactions is %d. "+
			"First commit or roll back those in pg_prepared_xacts, or raise the setting",
			settingMaxPrepared, next, count)
	}
	return ""
}

// startSettings returns the setting with which a stopped server keeps its old limit, if the new one is too low. A clean
// shutdown stores each prepared transaction in a file. After a crash, the server is a standby, which keeps all limits.
func (p *PreparedLimit) startSettings(ctx context.Context) []string {
	if count := uint64(len(listDir(p.inData("pg_twophase")))); count > 0 {
		if next, last := p.values(ctx); next < min(count, last) {
			return []string{fmt.Sprint(settingMaxPrepared, "=", last)}
		}
	}
	return nil
}
