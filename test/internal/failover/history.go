package failover

// Shell commands that simulate a full or a hanging disk for a node's history store.
const (
	HistoryFull = inHistory + "mount -t tmpfs -o size=64k tmpfs . && cd . && ! cat /dev/zero >full"
	HistoryDead = inHistory + "rm -f *.jsonl && f=$(date -u +%Y%m%d)-0.jsonl && mkfifo $f && exec 3<>$f && head -c 65536 " +
		"/dev/zero >&3 && { setsid sleep 600 </dev/null >/dev/null 2>&1 & }"

	inHistory = "cd /var/lib/gpcs/history && "
)
