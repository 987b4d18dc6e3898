package lab

import (
	"strings"
	"testing"

	"gpcs/test/checks/docs"
)

const (
	guidePage = "docs/start/guide.md"

	// The test replaces the guide's chat with a server on the witness, which appends each message to chatLog.
	guideChatURL = "https://chat.example.com/hooks/x7Yq2"
	chatURL      = "http://" + witness + ":8065/hook"
	chatLog      = "/root/chat.log"
	startChat    = `cat >/root/chat.py <<'END'
import http.server

class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("` + chatLog + `", "ab") as log:
            log.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
        self.send_response(200)
        self.end_headers()

http.server.HTTPServer(("", 8065), Handler).serve_forever()
END
systemd-run python3 /root/chat.py`

	// aptWithoutUplink limits apt to the packages that prepareDisk has downloaded.
	aptWithoutUplink = `echo 'Acquire::Retries 0; APT::Install-Recommends false;' >/etc/apt/apt.conf.d/no-uplink`
)

// The commands of the guide, and no others, lead from empty hosts to a site and a database that survive a power loss.
// The loss is reported to the recipient of the alert.
func TestGuide(t *testing.T) {
	p := bootPair(t, 3, prepareDisk)
	p.followGuide(labBlocks(t, "../..", guidePage))
	p.wantSafe()
	p.awaitOutput(witness, "cat "+chatLog, "node1 was lost")
	p.run(witness, "cat "+chatLog)
}

// followGuide runs blocks of the guide on new hosts.
func (p *pair) followGuide(blocks []*docs.Block) {
	p.copyRepository()
	for _, n := range p.names {
		p.on(n, "rm "+repositoryDir+"/apt/InRelease") // the guide's repository is unsigned
		p.on(n, aptWithoutUplink)
	}
	p.on(witness, startChat)
	p.followBlocks(blocks)
}

// followBlocks runs blocks of the guide, or of a page that continues it.
func (p *pair) followBlocks(blocks []*docs.Block) {
	for _, b := range blocks {
		for _, action := range b.Before {
			p.actAsGuideSays(action)
		}
		b.Text = strings.NewReplacer(guideChatURL, chatURL, "PASSWORD'", "shop'", ":PASSWORD", ":shop").Replace(b.Text)
		for _, host := range p.hostsOf(b) {
			p.typeBlock(host, b)
		}
	}
}

// hostsOf returns the hosts on which a lab block runs.
func (p *pair) hostsOf(b *docs.Block) []string {
	switch b.LabNode {
	case "all":
		return p.names
	case "nodes":
		return pairNodes
	}
	return []string{b.LabNode}
}

// actAsGuideSays switches the power of node1, and waits for the state that the guide tells its reader to wait for.
func (p *pair) actAsGuideSays(action string) {
	switch action {
	case "kill node1":
		p.powerOff("node1")
		p.awaitOutput("node2", "pg_isready -h "+databaseIP+" && curl -s -m 5 http://"+siteIP+"/", "node2")
	case "boot node1":
		p.powerOn("node1")
		p.awaitOutput("node2", "pcs postgresql status", "streaming, synchronous")
	default:
		p.t.Fatalf("%s has the unknown action %q", guidePage, action)
	}
}
