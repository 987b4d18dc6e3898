package postgresql

// Metadata is the metadata of the agent.
const Metadata = `<?xml version="1.0"?>
<resource-agent name="postgresql" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Runs PostgreSQL 15 or later as a primary with standbys. It copies the database
to empty nodes, promotes only a node that has every acknowledged commit, and
makes a failed primary a standby again. Run it as a promotable clone with
notify=true, in a cluster with fencing. 'pcs postgresql create' sets it up.
  </longdesc>
  <shortdesc lang="en">Runs PostgreSQL with replication and failover</shortdesc>
  <parameters>
    <parameter name="replication_password" reloadable="1">
      <longdesc lang="en">The password of the role gpcs_replication, which the agent creates. Everyone who can read
the CIB can copy the database with it. By default, each node derives a password from the cluster key instead.</longdesc>
      <shortdesc lang="en">Password for replication</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="synchronous" reloadable="1">
      <longdesc lang="en">With always, a commit waits until a standby has stored it. With if-possible, the primary
continues alone while no standby is available, and no other node can take over until one has caught up. With never,
commits do not wait, and a failover can lose them. Commits never wait before the first standby has caught up, also
after a forced promotion.</longdesc>
      <shortdesc lang="en">When a commit waits for a standby</shortdesc>
      <content type="select" default="` + string(Always) + `">
        <option value="` + string(Always) + `"/>
        <option value="` + string(IfPossible) + `"/>
        <option value="` + string(Never) + `"/>
      </content>
    </parameter>
    <parameter name="from" reloadable="1">
      <longdesc lang="en">The node that has the database at the first start. The agent replaces no used data because of
this parameter, and prefers a later copy of the same database. It has no effect after the first promotion.</longdesc>
      <shortdesc lang="en">Node that has the database at first</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="pgdata" unique-group="pgdata">
      <longdesc lang="en">The directory of postgresql.conf. By default, the agent uses the only database in the standard
locations of Debian, RHEL and the PostgreSQL project's packages.</longdesc>
      <shortdesc lang="en">Directory of postgresql.conf</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="bindir">
      <longdesc lang="en">The directory of the postgres program. By default, the agent uses the installed package that
matches the database's version.</longdesc>
      <shortdesc lang="en">Directory of the programs</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="system_user">
      <longdesc lang="en">The user who runs the server. This user must be able to log in to the database postgres as a
superuser, through the local socket and without a prompt.</longdesc>
      <shortdesc lang="en">Owner of the database</shortdesc>
      <content type="string" default="` + defaultUser + `"/>
    </parameter>
    <parameter name="max_lag" reloadable="1">
      <longdesc lang="en">A standby that has at least this much WAL left to replay counts as lagging. It is promoted
only if no other standby can be.</longdesc>
      <shortdesc lang="en">Lag at which a standby counts as lagging</shortdesc>
      <content type="string" default="` + defaultMaxLag + `"/>
    </parameter>
    <parameter name="max_wal_keep" reloadable="1">
      <longdesc lang="en">The most WAL that the primary keeps for an absent standby. A standby that needs more gets a new
copy. Every node also keeps a quarter of this amount, for use after a failover. If this parameter is not set, your own
values of max_slot_wal_keep_size and wal_keep_size replace the default.</longdesc>
      <shortdesc lang="en">WAL to keep for absent standbys</shortdesc>
      <content type="string" default="` + defaultMaxWALKeep + `"/>
    </parameter>
    <parameter name="max_loss" reloadable="1">
      <longdesc lang="en">With synchronous=never, a standby is not promoted if it lacks more than this amount of WAL, such as
1MB. The WAL of the last 35 seconds can be lost in addition. By default, there is no limit.</longdesc>
      <shortdesc lang="en">WAL that an asynchronous failover may lose</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="reporting_nodes" reloadable="1">
      <longdesc lang="en">The nodes, separated by commas, whose standbys serve reports or delay their replay. They are never
synchronous, and are promoted only by force.</longdesc>
      <shortdesc lang="en">Standbys that never take over</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="` + WitnessParameter + `" reloadable="1">
      <longdesc lang="en">Whether a node of a pair needs the consent of the gpcs quorum device before it continues alone. That
protects commits from a paused node, and lets the last primary start alone. Turn it off only before a downgrade. A change
takes effect while both instances are running.</longdesc>
      <shortdesc lang="en">Let the witness of a pair guard the record</shortdesc>
      <content type="boolean" default="true"/>
    </parameter>
    <parameter name="sslmode" reloadable="1">
      <longdesc lang="en">How a node secures its connections to the others, as in libpq. With any value but prefer, the servers
refuse replication without TLS. With verify-full, each certificate must name the node's address on the first cluster link.</longdesc>
      <shortdesc lang="en">TLS for replication</shortdesc>
      <content type="select" default="prefer">
        <option value="prefer"/>
        <option value="require"/>
        <option value="verify-ca"/>
        <option value="verify-full"/>
      </content>
    </parameter>
    <parameter name="sslrootcert" reloadable="1">
      <longdesc lang="en">The file with the certificate authorities for sslmode. The default is .postgresql/root.crt in the home
directory of system_user. If this parameter is set, the default of sslmode is verify-full.</longdesc>
      <shortdesc lang="en">Certificate authorities for replication</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="` + PgBouncerParameter + `" reloadable="1">
      <longdesc lang="en">The PgBouncer processes, as HOST or HOST:PORT and separated by commas, that are paused
for up to 5 seconds while the primary moves to another node as planned. Each one needs the user gpcs in admin_users, and
the line in the agent's file pgbouncer-user.txt in its auth_file. The default port is 6432.</longdesc>
      <shortdesc lang="en">PgBouncers to pause in a switchover</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="60s"/>
    <action name="stop" timeout="120s"/>
    <action name="promote" timeout="600s"/>
    <action name="demote" timeout="120s"/>
    <action name="notify" timeout="60s"/>
    <action name="monitor" timeout="60s" interval="2s" depth="0" role="Promoted"/>
    <action name="monitor" timeout="60s" interval="3s" depth="0" role="Unpromoted"/>
    <action name="reload-agent" timeout="60s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
`
