package opt

// Options of "pcs cluster drill".
var (
	Scenarios    = valued("scenarios", "list").exact()
	Probe        = valued("probe", "url").exact()
	ManualRejoin = flag("manual-rejoin").exact()
	Report       = valued("report", "file").exact().localOnly()
)
