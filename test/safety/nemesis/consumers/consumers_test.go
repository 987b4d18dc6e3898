package consumers

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/internal/status/replication"
	"gpcs/test/internal/dbclient"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

var (
	rounds   = flag.Int("rounds", len(faults), "number of failovers and switchovers")
	restores = flag.Int("restores", 1, "number of restores into the cluster")
	seed     = flag.Uint64("seed", 1, "seed for the order of the faults, and for the times of the restores")
	keeps    = flag.Bool("keep", false, "leave the sandbox running after a failure")
)

const (
	createSchema = `create user app password 'app'; create user reader replication password 'reader';
create table numbers (n bigint primary key); create table filler (t text); grant all on numbers, filler to app; grant select on numbers to reader;
create publication numbers for table numbers; select pg_create_physical_replication_slot('receiver', true);`

	upstream = "host=" + failover.VIP + " user=reader password=reader dbname=postgres connect_timeout=2 tcp_user_timeout=3000"

	// startConsumers also takes the base backup from which the received WAL is checked, and starts a load that fills WAL files.
	startConsumers = `mkdir received
setsid pg_receivewal -d '` + upstream + `' -D received --slot receiver --status-interval 1 >receiver.log 2>&1 </dev/null &
pg_basebackup -d '` + upstream + `' -D base --checkpoint fast --no-sync
pg_ctlcluster --skip-systemctl-redirect 17 main start -- -o '-c wal_retrieve_retry_interval=1s -c wal_receiver_status_interval=1s'
psql -q -c 'create table numbers (n bigint primary key)' \
	-c "create subscription subscriber connection '` + upstream + `' publication numbers with (failover = true)"
echo "insert into filler select md5(g::text) from generate_series(1, 300) g; delete from filler;" >load.sql
setsid sh -c 'until test -e stop; do PGPASSWORD=app PGCONNECT_TIMEOUT=1 timeout 5 pgbench -n -h ` + failover.VIP + ` -U app -f load.sql \
	-R 5 -T 4 postgres || sleep 0.5; done' >/dev/null 2>&1 </dev/null &`

	// readReceived recovers the base backup with the WAL of pg_receivewal, and prints its numbers.
	readReceived = `rm -rf copy; cp -a base copy; cd copy; touch recovery.signal; echo 'local all all trust' >pg_hba.conf
echo "port = 5544
hot_standby = off
track_commit_timestamp = on
restore_command = 'cp ../received/%f %p'" >postgresql.conf
pg_ctl -D . -l ../copy.log start >/dev/null
until pg_isready -q -p 5544; do test -e postmaster.pid; sleep 0.5; done
psql -p 5544 -Atc 'table numbers'; pg_ctl -D . -m immediate stop >/dev/null`
)

// run is a cluster with its consumers and a client.
type run struct {
	*cluster
	random  *rand.Rand
	writer  *dbclient.Writer
	primary string
	repairs int // of pg_receivewal, after the status has reported it
}

func TestConsumers_ThreeNodes(t *testing.T) { play(t, false) }

func TestConsumers_ProtectedPair(t *testing.T) { play(t, true) }

func play(t *testing.T, isPair bool) {
	tier.Full(t)
	r := &run{cluster: newCluster(t, isPair), random: rand.New(rand.NewPCG(*seed, 0))}
	d, err := r.status()
	r.check(err)
	r.primary = d.Primary
	r.sh(r.primary, psql(createSchema))
	r.sh(r.primary, asOwner("pgbackrest --stanza=db backup"))
	r.sh(r.outside, "install -d -o postgres /run/postgresql; "+asOwner(startConsumers))
	r.writer = dbclient.Start(r.Client.Dial, dbclient.PostgreSQL(failover.VIP))
	defer r.writer.Stop()
	r.awaitWrite()
	r.await("the status to list the subscriber's slot", func() error {
		_, err := r.Sh(r.primary, "crm_attribute -l reboot -n gpcs-postgresql-db -G | grep -q 'slots=receiver+subscriber'")
		return err
	})
	r.awaitRedundancy()
	for round := range *rounds {
		began, old := time.Now(), r.primary
		time.Sleep(time.Duration(r.random.Int64N(int64(2 * time.Second)))) // to hit different phases of the monitors
		fault := faults[(round+int(*seed))%len(faults)]
		fault.inject(r, old)
		r.awaitRedundancy()
		r.checkSubscriber()
		t.Logf("round %d: %s of %s; all standbys and consumers follow %s after %.0f s", round+1, fault.name, old, r.primary, time.Since(began).Seconds())
		if round%10 == 2 {
			r.sh(r.primary, asOwner("pgbackrest --stanza=db --type=diff backup"))
		}
	}
	r.writer.Stop()
	r.sh(r.outside, "touch ~postgres/stop")
	r.checkAllCopies()
	t.Logf("%d acknowledged commits; pg_receivewal was beyond the fork %d times", len(r.writer.Acknowledged()), r.repairs)
	r.checkRestores()
}

func (r *run) awaitWrite() {
	since := time.Now()
	r.await("a commit", func() error {
		if writes := r.writer.Acknowledged(); len(writes) == 0 || !writes[len(writes)-1].At.After(since.Add(time.Second)) {
			return errors.Join(errors.New("no new commit"), r.writer.LastError())
		}
		return nil
	})
}

// awaitRedundancy waits until the status is clean, and pg_receivewal streams. It follows the advice about a stalled consumer.
func (r *run) awaitRedundancy() {
	isRepaired := false
	r.await("full redundancy", func() error {
		r.bootFencedNodes()
		d, err := r.status()
		if err != nil {
			return err
		}
		if !isRepaired && slices.ContainsFunc(d.Problems, func(p replication.Problem) bool { return p.Kind == replication.ConsumerStalled }) {
			r.repairReceiver(d.Primary)
			isRepaired = true
		}
		if err := checkRedundant(d); err != nil {
			return err
		}
		r.primary = d.Primary
		count, err := r.Sh(r.primary, psql("select count(*) from pg_stat_replication where usename = 'reader' and state = 'streaming'"))
		if err == nil && count != "2" {
			err = fmt.Errorf("%s of 2 consumers stream", count)
		}
		return err
	})
}

// repairReceiver moves the files from the fork on out of pg_receivewal's directory. The report must not be a false alarm.
func (r *run) repairReceiver(primary string) {
	r.repairs++
	r.sh(r.outside, `grep -q "is not in this server's history" ~postgres/receiver.log`)
	first := r.sh(primary, psql(`
select upper(lpad(to_hex(split_part(line, E'\t', 1)::int), 8, '0')) || substr(pg_walfile_name(split_part(line, E'\t', 2)::pg_lsn), 9)
from regexp_substr(pg_read_file('pg_wal/' || left(pg_walfile_name(pg_current_wal_lsn()), 8) || '.history'), '[^\n]+(?=\n*$)') line`))
	r.sh(r.outside, asOwner(`: >receiver.log; mkdir -p diverged; cd received
for file in `+first[:8]+`????????????????*; do if expr "x$file" '>=' x`+first+` >/dev/null; then mv $file ../diverged; fi; done`))
}

// missingFrom returns an error if the output of a query lacks an acknowledged write.
func missingFrom(output string, writes []dbclient.Write) error {
	isStored := map[string]bool{}
	for number := range strings.FieldsSeq(output) {
		isStored[number] = true
	}
	if at := slices.IndexFunc(writes, func(w dbclient.Write) bool { return !isStored[strconv.Itoa(w.Number)] }); at >= 0 {
		return fmt.Errorf("the acknowledged write %d is missing", writes[at].Number)
	}
	return nil
}

func (r *run) checkSubscriber() {
	writes := r.writer.Acknowledged()
	r.await("the subscriber", func() error { return missingFrom(r.sh(r.outside, psql("table numbers")), writes) })
}

// checkAllCopies requires that the subscriber and the received WAL have exactly the primary's rows.
func (r *run) checkAllCopies() {
	r.sh(r.primary, asOwner("pgbackrest --stanza=db check")) // this completes the last WAL file
	want := r.sh(r.primary, psql("table numbers"))
	r.check(missingFrom(want, r.writer.Acknowledged()))
	for name, read := range map[string]string{"the subscriber": psql("table numbers"), "pg_receivewal": asOwner(readReceived)} {
		r.await(name, func() error { return compareRows(r.sh(r.outside, read), want) })
	}
}

func compareRows(got, want string) error {
	sorted := func(text string) []string { return slices.Sorted(strings.FieldsSeq(text)) }
	if !slices.Equal(sorted(got), sorted(want)) {
		return fmt.Errorf("its %d rows differ from the expected %d", len(sorted(got)), len(sorted(want)))
	}
	return nil
}
