package device

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/fence"
)

const (
	// redfishTimeout limits redfishGUID after a monitor. A BMC can take seconds for a TLS handshake and a login.
	redfishTimeout     = 5 * time.Second
	maxRedfishResponse = 1 << 20
)

var errRedfishRefused = errors.New("the BMC has refused the login")

// redfishResource holds the properties that gpcs reads from a service root, a collection or a computer system.
type redfishResource struct {
	Systems redfishLink
	Members []redfishLink
	UUID    string
}

type redfishLink struct {
	Path string `json:"@odata.id"`
}

// redfishGUID returns, in hexadecimal, the UUID of the system that fence_redfish would switch off for target. The result is
// "" if the system has no UUID. It sends only GET requests.
func redfishGUID(ctx context.Context, d fence.Device, host, target string) (guid string, err error) {
	password := d.Param(target, "password", "passwd")
	if script := d.Param(target, "password_script", "passwd_script"); script != "" {
		if password, err = runPasswordScript(ctx, script); err != nil {
			return "", err
		}
	}
	if strings.Count(host, ":") != 1 { // the agent also accepts HOST:PORT
		host = net.JoinHostPort(strings.Trim(host, "[]"), cmp.Or(d.Param(target, "ipport"), "443"))
	}
	client := http.Client{Transport: &http.Transport{
		DialContext:     (&net.Dialer{Timeout: guidTimeout}).DialContext,
		TLSClientConfig: &tls.Config{InsecureSkipVerify: builtin.FenceTrue(d.Param(target, "ssl_insecure", "ssl-insecure"))},
		Proxy:           http.ProxyFromEnvironment,
	}}
	defer client.CloseIdleConnections()
	get := func(path string) (redfishResource, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+host+"/"+strings.TrimPrefix(path, "/"), nil)
		if err != nil {
			return redfishResource{}, err
		}
		request.SetBasicAuth(d.Param(target, "username", "login"), password)
		return getRedfish(&client, request)
	}

	path := d.Param(target, "systems_uri", "systems-uri")
	if path == "" {
		root, err := get(cmp.Or(d.Param(target, "redfish_uri", "redfish-uri"), "/redfish/v1"))
		if err != nil {
			return "", err
		}
		systems, err := get(root.Systems.Path)
		if err != nil || len(systems.Members) == 0 {
			return "", err
		}
		path = systems.Members[len(systems.Members)-1].Path // the agent uses the last one
	}
	system, err := get(path)
	return strings.ToLower(strings.ReplaceAll(system.UUID, "-", "")), err
}

func getRedfish(client *http.Client, request *http.Request) (resource redfishResource, err error) {
	request.Header.Set("Accept", "application/json")
	request.Header.Set("User-Agent", "gpcs")
	response, err := client.Do(request)
	if err != nil {
		return resource, err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		err = json.NewDecoder(io.LimitReader(response.Body, maxRedfishResponse)).Decode(&resource)
	case http.StatusUnauthorized, http.StatusForbidden:
		err = errRedfishRefused
	default:
		err = fmt.Errorf("GET %s: %s", request.URL.Path, response.Status)
	}
	return resource, err
}
