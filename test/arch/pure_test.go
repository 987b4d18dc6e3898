package arch

import (
	"go/ast"
	"slices"
	"testing"
)

// purePackages are deterministic: they do no I/O, read no clock and start no goroutine.
var purePackages = []string{
	"admin/acl", "admin/alert", "admin/booth", "admin/bundle", "admin/cibpush", "admin/constraint", "admin/crmtools",
	"admin/defaults", "admin/expiry", "admin/fix", "admin/idempotent", "admin/listing", "admin/migration",
	"admin/drill",
	"admin/node", "admin/nvset", "admin/property", "admin/reboot", "admin/resource", "admin/shell", "admin/stonith",
	"admin/switchover", "admin/tag", "admin/verify", "admin/warning",
	"agent/agentjson", "agent/builtin", "agent/metadata",
	"base/charset", "base/getopt", "base/printable", "base/report", "base/slab", "base/wrap",
	"cib", "cib/digest", "cib/edit", "cib/graph", "cib/model", "cib/ophistory", "cib/option", "cib/override", "cib/redact",
	"cib/cibacl", "cib/agentoutput", "cib/fencingstandby", "cib/rebootjob", "cib/txn", "cib/unconfirmed",
	"cib/drilljob", "cib/jobrecord",
	"cib/remotenode", "cib/rule", "cib/rule/syntax", "cib/upgrade", "cib/value",
	"cluster/cpg", "cluster/lease", "cluster/libcorosync/service", "cluster/membership", "cluster/node",
	"cluster/qdevice", "cluster/qnetd/vote", "cluster/qnetd/wire", "cluster/quorum", "cluster/replica",
	"conf", "conf/ignored",
	"server/pcswebui/viewmodel",
	"engine/alert", "engine/attr", "engine/controller", "engine/coordinator", "engine/fencer", "engine/lrm",
	"engine/health", "engine/sched", "engine/simulate", "engine/transition",
	"fence", "fence/sbd",
	"remote/connection", "remote/orders", "remote/proxy", "remote/wire",
	"status", "status/dashboard", "status/doctor", "history/downtime", "status/explain", "history", "status/metrics", "status/remedy",
}

// impureImports are the standard packages that a pure package must not import.
var impureImports = []string{
	"context", "crypto/rand", "io/ioutil", "log", "log/slog", "math/rand", "math/rand/v2", "net", "net/http", "os",
	"os/exec", "os/signal", "os/user", "runtime", "sync", "sync/atomic", "syscall",
	"golang.org/x/sys/unix", "golang.org/x/sync/errgroup",
}

// clockFunctions are the functions of package time that read or wait for the clock.
var clockFunctions = []string{"After", "AfterFunc", "NewTicker", "NewTimer", "Now", "Since", "Sleep", "Tick", "Until"}

func TestPurePackages(t *testing.T) {
	unseen := slices.Clone(purePackages)
	for _, file := range parseSources(t) {
		if !slices.Contains(purePackages, file.pkg) {
			continue
		}
		unseen = slices.DeleteFunc(unseen, func(pkg string) bool { return pkg == file.pkg })
		for _, path := range file.imports() {
			if slices.Contains(impureImports, path) {
				t.Errorf("%s: pure package imports %s", file.name, path)
			}
		}
		ast.Inspect(file.syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				t.Errorf("%s: pure package starts a goroutine", file.name)
			case *ast.SelectorExpr:
				if pkg, ok := n.X.(*ast.Ident); ok && pkg.Name == "time" && slices.Contains(clockFunctions, n.Sel.Name) {
					t.Errorf("%s: pure package calls time.%s", file.name, n.Sel.Name)
				}
			}
			return true
		})
	}
	for _, pkg := range unseen {
		t.Errorf("purePackages lists %s, which does not exist", pkg)
	}
}
