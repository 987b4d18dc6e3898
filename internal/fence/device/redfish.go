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

// redfishGUID returns, in hexadecimal, the UUID of the system that fence_redfish would switch off for target. The
// result is "" if the system has no UUID.
func redfishGUID(ctx context.Context, d fence.Device, host, target string) (string, error) {
	c, err := newRedfishClient(ctx, d, host, target)
	if err != nil {
		return "", err
	}
	defer c.http.CloseIdleConnections()
	path := d.Param(target, "systems_uri", "systems-uri")
	if path == "" {
		root, err := c.get(ctx, cmp.Or(d.Param(target, "redfish_uri", "redfish-uri"), "/redfish/v1"))
		if err != nil {
			return "", err
		}
		systems, err := c.get(ctx, root.Systems.Path)
		if err != nil || len(systems.Members) == 0 {
			return "", err
		}
		path = systems.Members[len(systems.Members)-1].Path // the agent uses the last one
	}
	system, err := c.get(ctx, path)
	return strings.ToLower(strings.ReplaceAll(system.UUID, "-", "")), err
}

// redfishClient reads the resources of one BMC. It sends only GET requests.
type redfishClient struct {
	http           http.Client
	address        string // host and port
	user, password string
}

// newRedfishClient returns a client with the address and the credentials that fence_redfish would use for target.
func newRedfishClient(ctx context.Context, d fence.Device, host, target string) (*redfishClient, error) {
	c := &redfishClient{
		address:  host,
		user:     d.Param(target, "username", "login"),
		password: d.Param(target, "password", "passwd"),
	}
	if script := d.Param(target, "password_script", "passwd_script"); script != "" {
		password, err := runPasswordScript(ctx, script)
		if err != nil {
			return nil, err
		}
		c.password = password
	}
	if hasPort := strings.Count(host, ":") == 1; !hasPort { // the agent also accepts HOST:PORT
		c.address = net.JoinHostPort(strings.Trim(host, "[]"), cmp.Or(d.Param(target, "ipport"), "443"))
	}
	isInsecure := builtin.FenceTrue(d.Param(target, "ssl_insecure", "ssl-insecure"))
	c.http.Transport = &http.Transport{
		DialContext:     (&net.Dialer{Timeout: guidTimeout}).DialContext,
		TLSClientConfig: &tls.Config{InsecureSkipVerify: isInsecure},
		Proxy:           http.ProxyFromEnvironment,
	}
	return c, nil
}

// get reads a resource. It returns errRedfishRefused if the BMC rejects the credentials.
func (c *redfishClient) get(ctx context.Context, path string) (resource redfishResource, err error) {
	url := "https://" + c.address + "/" + strings.TrimPrefix(path, "/")
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return resource, err
	}
	request.SetBasicAuth(c.user, c.password)
	request.Header.Set("Accept", "application/json")
	request.Header.Set("User-Agent", "gpcs")
	response, err := c.http.Do(request)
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
