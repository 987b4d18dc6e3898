package consumers

import (
	"fmt"
	"strings"
	"time"

	"gpcs/internal/sandbox"
)

// faults make another node the primary. A run injects them in turn.
var faults = []struct {
	name   string
	inject func(r *run, primary string)
}{
	{"switchover", (*run).switchOver},
	{"power loss", (*run).powerOff},
	{"partition with the consumers", (*run).isolateWithConsumers},
	{"switchover", (*run).switchOver},
	{"power loss after blocked replication", (*run).diverge},
	{"partition without the consumers", (*run).cutOff},
}

// writeLocally starts a session that completes a WAL file five times a second without waiting for a standby. The archive
// command is therefore likely to be running when the server is stopped or killed, which also ends the session.
const writeLocally = `cat >local.sql <<'SQL'
set synchronous_commit = local;
insert into filler select md5(g::text) from generate_series(1, 300) g \; select pg_switch_wal() \watch interval=0.2 count=100
SQL
setsid psql -q -f local.sql >/dev/null 2>&1 </dev/null &`

func (r *run) switchOver(primary string) {
	if output := r.sh(primary, "pcs resource switchover db-clone 2>&1"); strings.Contains(output, "Warning") {
		r.t.Errorf("the switchover warns:\n%s", output)
	}
}

func (r *run) powerOff(primary string) {
	_, err := r.Kill(primary)
	r.check(err)
	r.awaitWrite()
	r.check(r.Boot(primary))
}

// outsideAddress returns the address of the host with the consumers.
func (r *run) outsideAddress() string { return sandbox.Address(len(r.Sandbox.Nodes())) }

// diverge gives the consumers WAL that no standby has, and powers the primary off.
func (r *run) diverge(primary string) {
	r.sh(primary, fmt.Sprintf(`nft 'add table ip cut; add chain ip cut in { type filter hook input priority 0; };
		add rule ip cut in ip saddr != %s tcp dport 5432 drop'`, r.outsideAddress()))
	r.sh(primary, psql("set synchronous_commit = local; insert into filler select md5(g::text) from generate_series(1, 30000) g"))
	r.powerOff(primary)
}

// isolateWithConsumers separates the primary from the other nodes and any witness. The consumers, the client and the
// archive stay on its side.
func (r *run) isolateWithConsumers(primary string) {
	r.sh(primary, fmt.Sprintf(`nft 'add table ip cut;
		add chain ip cut in { type filter hook input priority 0; }; add chain ip cut out { type filter hook output priority 0; };
		add rule ip cut in iifname eth0 tcp sport 5403 drop; add rule ip cut in iifname eth0 ip saddr != { %[1]s, %[2]s } drop;
		add rule ip cut out oifname eth0 tcp dport 5403 drop; add rule ip cut out oifname eth0 ip daddr != { %[1]s, %[2]s } drop'`,
		r.outsideAddress(), sandbox.ClientAddress))
	r.outlastPartition(primary)
	_, _ = r.Sh(primary, "nft delete table ip cut") // the node may have been fenced
}

// cutOff separates the primary from everything except the archive.
func (r *run) cutOff(primary string) {
	_, err := r.Cut(primary)
	r.check(err)
	r.outlastPartition(primary)
	_ = r.Heal(primary) // a node that is off boots connected
}

// outlastPartition keeps the partitioned primary busy, and returns at a random time after the takeover.
func (r *run) outlastPartition(primary string) {
	r.sh(primary, asOwner(writeLocally))
	r.awaitWrite()
	time.Sleep(time.Duration(r.random.Int64N(int64(10 * time.Second))))
}

// bootFencedNodes boots the nodes that are off. A fencing can follow the end of a partition.
func (r *run) bootFencedNodes() {
	for _, node := range r.Nodes() {
		if state, err := r.Sandbox.State(node); err == nil && state == sandbox.Off {
			_ = r.Boot(node) // if the node is fenced again, the next call boots it
		}
	}
}
