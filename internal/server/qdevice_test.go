package server

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/server/library"
)

// A node can obtain its cluster's certificate through the /remote routes or through the library commands that replaced
// them.
func TestQdevice_ImportsNodeCertificate(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	if err := certs.Store(n.root.QnetdStore()).Create(time.Now()); err != nil {
		t.Fatal(err)
	}
	ca, err := certs.Store(n.root.QnetdStore()).CA()
	if err != nil {
		t.Fatal(err)
	}
	request, key, err := certs.NewRequest("hacl")
	if err != nil {
		t.Fatal(err)
	}
	text := base64.StdEncoding.EncodeToString
	const sign = "qdevice.qdevice_net_sign_certificate_request"
	signed := n.v2(sign, fmt.Sprintf(`{"certificate_request":%q,"cluster_name":"hacl"}`, text(request)))
	cert, ok := signed.Result.(string)
	der, err := base64.StdEncoding.DecodeString(cert)
	if !ok || err != nil {
		t.Fatalf("signing = %+v, want a base64 certificate", signed)
	}
	if refused := n.v2(sign, fmt.Sprintf(`{"certificate_request":%q,"cluster_name":"other"}`, text(request))); refused.Finish != library.Fail ||
		refused.Reports[0].Message.Code != "QDEVICE_CERTIFICATE_SIGN_ERROR" {
		t.Errorf("signing for another cluster = %+v, want QDEVICE_CERTIFICATE_SIGN_ERROR", refused)
	}
	file, err := certs.NewBag(der, key, ca)
	if err != nil {
		t.Fatal(err)
	}
	node := certs.Node(n.root.QdeviceStore())
	post := func(command, field, value, want string) {
		t.Helper()
		status := 200
		if want != "" {
			status = 400
		}
		if code, text := n.request("POST", "/remote/"+command, url.Values{field: {value}}, n.token); code != status || !strings.Contains(text, want) {
			t.Errorf("%s = %d %s, want %d and %q", command, code, text, status, want)
		}
	}
	const initStore, importCert = "qdevice_net_client_init_certificate_storage", "qdevice_net_client_import_certificate"
	post(initStore, "ca_certificate", "%", "Unable to initialize quorum device 'net'")
	post(initStore, "ca_certificate", text(ca), "")
	post(importCert, "certificate", text(ca), "Unable to import quorum device certificate")
	if node.Ready() {
		t.Error("Ready() = true with only the CA certificate, want false")
	}
	post(importCert, "certificate", text(file), "")
	if same, err := node.Matches(ca, "hacl"); err != nil || !same {
		t.Errorf("Same() after the import = %v, %v, want true", same, err)
	}
	post("qdevice_net_client_destroy", "", "", "")
	if node.Initialized() {
		t.Error("the certificate store still exists after destroy")
	}
	if imported := n.v2("qdevice.client_net_import_certificate", fmt.Sprintf(`{"certificate":%q}`,
		text(file))); imported.Finish != library.Success || !node.Ready() {
		t.Errorf("import through API v2 = %+v, want success and a ready node", imported)
	}
	for command, want := range map[string]string{"enable": "corosync is not enabled, skipping", "start": "corosync is not running, skipping",
		"stop": "corosync-qdevice stopped", "disable": "corosync-qdevice disabled"} {
		if code, text := n.request("POST", "/remote/qdevice_client_"+command, nil, n.token); code != 200 || text != want {
			t.Errorf("qdevice_client_%s = %d %s, want 200 %s", command, code, text, want)
		}
	}
}
