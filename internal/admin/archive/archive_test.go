package archive

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ulikunitz/xz"
	"golang.org/x/text/encoding/unicode"

	"gpcs/internal/admin/diagnostics"
	"gpcs/internal/api"
	"gpcs/internal/history"
)

const (
	password = "Xk3vQ9zz"
	failedAt = 1798718400
)

// failedCIB returns a CIB of two nodes without fencing, in which a monitor of db has failed.
func failedCIB(reason string) string {
	return fmt.Sprintf(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="5" num_updates="1" have-quorum="1" dc-uuid="1" execution-date="%[1]d">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources><primitive id="db" class="ocf" provider="test" type="Service">
<instance_attributes id="a"><nvpair id="a-p" name="password" value="%[2]s"/></instance_attributes>
<operations><op id="m" name="monitor" interval="10s"/></operations></primitive></resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>
<lrm_resource id="db" class="ocf" provider="test" type="Service"><lrm_rsc_op id="db_last_failure_0" operation_key="db_monitor_10000" operation="monitor"
transition-key="3:4:0:5b1e0000-0000-0000-0000-000000000000" on_node="n1" call-id="9" rc-code="1" op-status="0" interval="10000"
last-rc-change="%[1]d" exit-reason="%[3]s"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`, failedAt, password, reason)
}

const wantCause = `db failed on n1: monitor returned "error" (disk full)`

// entry is a member of a tar archive. It is a regular file unless it has a kind.
type entry struct {
	name, content string
	kind          byte
}

func tarOf(t *testing.T, entries ...entry) string {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, e := range entries {
		header := &tar.Header{Name: e.name, Typeflag: e.kind, Linkname: e.content, ModTime: time.Unix(failedAt+60, 0)}
		if e.kind == 0 {
			header.Linkname, header.Size = "", int64(len(e.content))
		}
		check(t, w.WriteHeader(header))
		_, err := io.WriteString(w, e.content[:header.Size])
		check(t, err)
	}
	check(t, w.Close())
	return out.String()
}

func compress(t *testing.T, format, text string) string {
	var out bytes.Buffer
	var w io.WriteCloser = gzip.NewWriter(&out)
	var err error
	if format == "xz" {
		w, err = xz.WriterConfig{DictCap: 1 << 16}.NewWriter(&out)
		check(t, err)
	}
	_, err = io.WriteString(w, text)
	check(t, err)
	check(t, w.Close())
	return out.String()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// write creates a file in dir, and returns its path.
func write(t *testing.T, dir, name, content string) string {
	name = filepath.Join(dir, name)
	check(t, os.MkdirAll(filepath.Dir(name), 0o700))
	check(t, os.WriteFile(name, []byte(content), 0o600))
	return name
}

func explain(t *testing.T, name string) (*Explanation, string) {
	t.Helper()
	e, err := Explain(t.Context(), name, time.Unix(failedAt, 0).UTC())
	check(t, err)
	return e, strings.Join(e.Lines(), "\n")
}

func TestExplain_Layouts(t *testing.T) {
	xml := failedCIB("disk full")
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(xml, "\n", "\r\n"))
	check(t, err)
	report := tarOf(t, entry{name: "report/n1/pengine/pe-warn-3.gz", content: compress(t, "gz", xml)}, entry{name: "report/n1/sysinfo.txt", content: "x"})
	sos := compress(t, "xz", tarOf(t, entry{name: "./sosreport-n1/sos_commands/pacemaker/crm_report/n1/cib.xml.live", content: xml}))
	for name, content := range map[string]string{
		"report.tar": report, "report.tar.gz": compress(t, "gz", report), "renamed.tar.bz2": compress(t, "xz", report),
		"twice.gz": compress(t, "gz", compress(t, "xz", report)), "padded.tgz": compress(t, "gz", report) + strings.Repeat("\x00", 512),
		"sos-collector.tar": tarOf(t, entry{name: "collector/sosreport-n1.tar.xz", content: sos}),
		"saved.txt":         utf16, "pe-input-7": xml, "dir/pengine/pe-error-1.xml": utf16, "dir/case/sosreport-n1.tar.xz": sos,
	} {
		dir := t.TempDir()
		write(t, dir, name, content)
		e, text := explain(t, filepath.Join(dir, strings.Split(name, "/")[0]))
		if len(e.Incidents) != 1 || e.Incidents[0].Cause != wantCause || !strings.Contains(text, "[fencing-disabled]") {
			t.Errorf("Explain(%s) =\n%s\nwant the incident %q and the finding fencing-disabled", name, text, wantCause)
		}
	}
}

func TestReader_SortsInputsByExecutionDate(t *testing.T) {
	dir := t.TempDir()
	packed, err := base64.StdEncoding.DecodeString("QlpoOTFBWSZTWfaLLLQAAAQZgFAC0Ac+IYZAIAAihpo00YmIUwmmgNMQxJhArmpqyYR5Zwgokd/F3JFOFCQ9osstAA==") // <cib execution-date="200"/>
	check(t, err)
	write(t, dir, "pe-input-0.bz2", string(packed))
	write(t, dir, "pe-input-3999.xml", `<cib execution-date="100" epoch="1" num_updates="10"/>`)
	write(t, dir, "pe-warn-7.xml", `<cib execution-date="100" epoch="1" num_updates="9"/>`)
	write(t, dir, "pe-input-1.bz2", string(packed[:20]))
	write(t, dir, "pe-input.last", "2")
	write(t, dir, "cib.xml", "<cib/>")
	r := newReader(t.Context(), defaultLimits)
	check(t, r.readAll(dir))
	var got []string
	for _, in := range r.inputs {
		got = append(got, fmt.Sprint(in.Name, " ", in.At.Unix()))
	}
	got = append(got, r.skipped...)
	if want := []string{"pe-warn-7.xml 100", "pe-input-3999.xml 100", "pe-input-0.bz2 200", "pe-input-1.bz2: the file is truncated"}; !slices.Equal(got, want) {
		t.Errorf("the inputs and skipped files are %q, want %q", got, want)
	}
}

func TestExplain_FollowsNoLink(t *testing.T) {
	dir := t.TempDir()
	outside := write(t, dir, "outside/cib.xml", failedCIB("outside"))
	inside := filepath.Dir(write(t, dir, "report/pe-input-1", failedCIB("disk full")))
	check(t, os.Symlink(outside, filepath.Join(inside, "cib.xml")))
	check(t, os.Symlink("../outside", filepath.Join(inside, "n2")))
	check(t, syscall.Mkfifo(filepath.Join(inside, "pacemaker.log"), 0o600))
	packed := write(t, dir, "report.tar", tarOf(t, entry{name: "pe-input-1", content: failedCIB("disk full")}, entry{"cib.xml", outside, tar.TypeSymlink},
		entry{"n2/cib.xml", "outside/cib.xml", tar.TypeLink}, entry{name: "../written/cib.xml", content: failedCIB("outside")}))
	for _, name := range []string{inside, packed} {
		if e, text := explain(t, name); e.Inputs != 1 || e.CIBs+e.Logs != 0 || name == packed && !strings.Contains(text, "../written/cib.xml: the name leads out") {
			t.Errorf("Explain(%s) =\n%s\nwant only one scheduler input", name, text)
		}
	}
}

func TestExplain_Errors(t *testing.T) {
	small := limits{entries: 5, bytes: 1 << 20, nesting: 2, depth: 3, keptBytes: 64 << 10, inputBytes: 1 << 20, logLines: 1}
	var announced bytes.Buffer
	check(t, tar.NewWriter(&announced).WriteHeader(&tar.Header{Name: "core", Size: 1 << 40}))
	nest := func(content string) string { return tarOf(t, entry{name: "inner.tar", content: content}) }
	zeros := compress(t, "gz", strings.Repeat("\x00", 2<<20))
	good := tarOf(t, entry{name: "cib.xml", content: failedCIB("disk full")})
	for _, test := range []struct{ content, want string }{
		{announced.String(), "larger than 1 MiB after decompression"},
		{tarOf(t, entry{name: "messages.gz", content: zeros}), "larger than 1 MiB after decompression"},
		{tarOf(t, entry{name: "pe-input-1.gz", content: zeros}), "larger than 1 MiB after decompression"},
		{tarOf(t, slices.Repeat([]entry{{name: "a"}}, 6)...), "more than 5 entries"},
		{nest(nest(good)), "is inside 2 other archives, and the maximum is 1"},
		{tarOf(t, entry{name: "a/b/c/d/cib.xml"}), "more than 3 directories deep"},
		{compress(t, "gz", compress(t, "gz", compress(t, "gz", good))), "compressed more than 2 times"},
		{tarOf(t, entry{name: "pe-input-1", content: strings.Repeat(" ", 65<<10)}), "scheduler inputs and histories have more than"},
		{"PK\x03\x04....", "Unpack the file with 'unzip'"},
		{"", "not a tar archive, a CIB or a scheduler input"},
		{good[:700], "cib.xml: the file is truncated"},
		{tarOf(t, entry{name: "cib.xml", content: "<cib><configuration>"}), "Cannot read cib.xml: "},
		{tarOf(t, entry{name: "notes.txt"}), "found no CIB, scheduler input or cluster log"},
	} {
		_, err := newReader(t.Context(), small).explain(write(t, t.TempDir(), "report", test.content), time.Now())
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("explain(%.30q) = %v, want an error with %q", test.content, err, test.want)
		}
	}
}

func TestExplain_SaysWhatItLeftOut(t *testing.T) {
	const line = "Dec 31 12:00:00 n1 pacemaker-controld[7]: notice: Node n2 state is now member\n"
	xml, small := failedCIB("disk full"), defaultLimits
	small.inputBytes, small.logLines = len(xml)-1, 1
	whole := tarOf(t, entry{name: "pe-input-1", content: xml}, entry{name: "pe-input-2", content: xml}, entry{name: "messages", content: line + line},
		entry{name: "corosync.conf", content: "totem {"}, entry{name: "core", content: strings.Repeat("x", 2000)})
	e, err := newReader(t.Context(), small).explain(write(t, t.TempDir(), "report.tar", whole[:len(whole)-2000]), time.Now())
	check(t, err)
	got := strings.Join(e.NotExamined, "\n")
	for _, want := range []string{"the 1 oldest scheduler inputs", "messages: the oldest 1 of", "report.tar: the file is truncated", "corosync.conf: ",
		"the logs of n2", "need the running cluster"} {
		if !strings.Contains(got, want) || e.FindingsOf != "pe-input-2" {
			t.Errorf("NotExamined of %s =\n%s\nwant %q, and the findings of pe-input-2", e.FindingsOf, got, want)
		}
	}
}

func TestExplain_RecognizesLogsByContent(t *testing.T) {
	const other = "Dec 31 11:00:00 n1 sshd[5]: Server listening\n"
	log := strings.Repeat(other, 1000) + "Dec 31 12:00:00 n1 pacemaker-controld[7]: error: Result of start operation for db on n1: error\n"
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(log)
	check(t, err)
	for name, content := range map[string]string{"dir/node1.log": log, "dir/n1": "-- Journal begins --\n" + log, "dir/n1.log.2.gz": compress(t, "gz", log),
		"dir/saved.txt": utf16, "outage.txt": log, "case.tar": tarOf(t, entry{name: "node1.log", content: log})} {
		dir := t.TempDir()
		write(t, dir, name, content)
		write(t, dir, "dir/secure", other)
		write(t, dir, "dir/notes.zip", "PK\x03\x04....")
		if e, text := explain(t, filepath.Join(dir, strings.Split(name, "/")[0])); len(e.Incidents) != 1 || e.Logs != 1 || strings.Contains(text, "unzip") {
			t.Errorf("Explain(%s) =\n%s\nwant one log and one incident", name, text)
		}
	}
}

func TestExplain_GivesNoAllClearForUnknownErrors(t *testing.T) {
	for severity, want := range map[string]bool{"error": false, "notice": true} {
		_, text := explain(t, write(t, t.TempDir(), "messages", "Dec 31 11:00:00 n1 crmd[7]: notice: Node n1 state is now member\n"+
			"Dec 31 12:00:00 n1 crmd[7]: "+severity+": a message of another version\n"))
		if strings.Contains(text, "The files show no incident") != want || strings.Contains(text, "another version") == want {
			t.Errorf("Explain with an unknown %s =\n%s\nwant an all-clear = %t, and otherwise the line", severity, text, want)
		}
	}
}

func TestExplain_GivesNoAllClearForMissingNode(t *testing.T) {
	_, text := explain(t, write(t, t.TempDir(), "messages", "Dec 31 11:00:00 n1 crmd[7]: notice: Node n2 state is now member\n"))
	if want := "No incident was recognized, but the logs of n2 are missing."; !strings.Contains(text, want) {
		t.Errorf("Explain =\n%s\nwant %q", text, want)
	}
}

func TestExplain_ChecksCorosyncConf(t *testing.T) {
	const conf = "quorum {\nexpected_votes: 1\n}\nnodelist {\nnode {\nname: n1\nnodeid: 1\n}\nnode {\nname: n2\nnodeid: 2\n}\n}\n"
	dir := t.TempDir()
	write(t, dir, "n1/cib.xml", failedCIB("disk full"))
	if _, text := explain(t, dir); strings.Contains(text, "votes-mismatch") || !strings.Contains(text, "there is no corosync.conf") {
		t.Errorf("Explain without corosync.conf =\n%s\nwant no finding about votes, and a note", text)
	}
	write(t, dir, "n1/corosync.conf", conf)
	write(t, dir, "n0/corosync.conf", strings.Replace(conf, "expected_votes: 1", "two_node: 1", 1))
	if _, text := explain(t, dir); !strings.Contains(text, "[votes-mismatch]") || !strings.Contains(text, "n0/corosync.conf differs from n1/corosync.conf") {
		t.Errorf("Explain with two corosync.conf files =\n%s\nwant votes-mismatch and the difference", text)
	}
}

func TestExplain_TextStaysTextAndSecretsStayMasked(t *testing.T) {
	const markup = "<script>alert(1)</script>"
	log := "Dec 31 12:00:00 n1 Service(db)[7]: ERROR: \x1b[2J" + markup + " login " + password + "\n"
	e, text := explain(t, write(t, t.TempDir(), "r.tar", tarOf(t, entry{name: "messages", content: log}, entry{name: "<b>\x1b\n/pe-input-2", content: "?"},
		entry{name: "<b>\x1b/cib.xml", content: failedCIB("&lt;script>alert(1)&lt;/script> &#x202e; refused " + password)})))
	html, err := e.HTML()
	check(t, err)
	encoded, err := json.Marshal(e)
	check(t, err)
	for form, got := range map[string]string{"text": text, "HTML": string(html), "JSON": string(encoded)} {
		if strings.Contains(got, password) || strings.Contains(got, "\x1b") || form != "JSON" && strings.Contains(got, "\u202e") ||
			strings.Count(got, "alert(1)") < 2 || form == "HTML" && (strings.Contains(got, "<script") || strings.Contains(got, "<b>")) {
			t.Errorf("the %s has a secret, a control character or markup, or lacks the agent's words:\n%s", form, got)
		}
	}
}

func TestExplain_UsesHistoryOfGpcs(t *testing.T) {
	record := history.Record{ID: "i1", At: failedAt * 1000, Kind: history.Incident, Incident: &history.IncidentEntry{ID: "i1",
		State: &api.Incident{ID: "i1", BeganMS: failedAt * 1000, Cause: "n2 was lost", Event: "v2"}}}
	packed, err := diagnostics.Pack("report", map[string][]byte{"n1/" + diagnostics.HistoryFile: record.Line(), "n2/" + diagnostics.HistoryFile: record.Line(),
		"n1/cib.xml": []byte(failedCIB("disk full")), "doctor.txt": []byte("No problems found.")}, time.Now())
	check(t, err)
	e, text := explain(t, write(t, t.TempDir(), "report.tar", string(packed)))
	if len(e.Incidents) != 1 || e.Incidents[0].Cause != "n2 was lost" || !strings.Contains(text, "report/doctor.txt") {
		t.Errorf("Explain =\n%s\nwant only the recorded incident, and a pointer to doctor.txt", text)
	}
}
