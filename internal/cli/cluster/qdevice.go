package cluster

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cluster/qnetd"
	"gpcs/internal/cluster/qnetd/certs"
)

// qnetdUnit is the systemd unit of the qnetd server, which runs "gpcsd qnetd".
const qnetdUnit = "corosync-qnetd"

// NewQdevice returns the command group "pcs qdevice".
func NewQdevice() *subcommand.Command {
	service := func(action, help string, options ...opt.Option) *subcommand.Command {
		return subcommand.New(command.Descriptor{
			Name:       "qdevice " + action,
			Usage:      "<device model>",
			Summary:    help,
			Syntax:     command.Options(options...),
			Examples:   []string{"net"},
			Permission: auth.Super,
			Exempt:     command.LocalService,
		}, func(ctx context.Context, c *console.Call) error {
			if err := checkQdeviceModel(c, 1); err != nil {
				return err
			}
			if action == "stop" {
				if err := checkQdeviceUnused(ctx, c); err != nil {
					return err
				}
			}
			return manageQnetd(ctx, c, action)
		})
	}
	return subcommand.Group(command.Descriptor{
		Name:    "qdevice",
		Summary: "Manage the qnetd server on this host, which provides quorum devices to clusters.",
	},
		newQdeviceStatus(), newQdeviceSetup(), newQdeviceDestroy(),
		service("start", "Start the qnetd server."),
		service("stop", "Stop the qnetd server. Clusters that use the server lose the quorum device's vote.",
			opt.Force.WithHelp("Stop the server even if clusters are using it.")),
		service("kill", "Kill the qnetd server immediately."),
		service("enable", "Start the qnetd server at boot."),
		service("disable", "Do not start the qnetd server at boot."),
		newQdeviceClient(), newQdeviceSignNetCertRequest(),
	)
}

func newQdeviceStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "qdevice status",
		Usage:      "<device model> [--full] [<cluster name>]",
		Summary:    "Show the status of the qnetd server and its connected clusters.",
		Syntax:     command.Options(opt.Full.WithHelp("Show more details of each client.")),
		Examples:   []string{"net", "net production"},
		Permission: auth.Super,
		ReadOnly:   true,
	}, QdeviceStatus)
}

func newQdeviceSetup() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "qdevice setup",
		Usage:   "model <device model> [--enable] [--start]",
		Summary: "Set up this host as a qnetd server.",
		Details: "The only supported model is 'net'.",
		Syntax: command.Options(
			opt.Enable.WithHelp("Start the server at boot."),
			opt.Start.WithHelp("Start the server now."),
		),
		Examples:   []string{"model net --enable --start"},
		Permission: auth.Super,
		Exempt:     command.LocalService,
	}, qdeviceSetup)
}

func newQdeviceDestroy() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "qdevice destroy",
		Usage:      "<device model>",
		Summary:    "Stop and disable the qnetd server, and delete its certificates and the nonces of databases.",
		Syntax:     command.Options(opt.Force.WithHelp("Continue even if clusters are using the server.")),
		Examples:   []string{"net"},
		Permission: auth.Super,
		Exempt:     command.LocalService,
	}, qdeviceDestroy)
}

func newQdeviceSignNetCertRequest() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "qdevice sign-net-cert-request",
		Summary:    "Sign the certificate request on standard input.",
		Syntax:     command.Options(opt.Name.WithHelp("The name of the requesting cluster.")),
		Permission: auth.Super,
		Exempt:     command.LocalService,
		Hidden:     true,
	}, subcommand.WithoutArgs(qdeviceSign))
}

// checkQdeviceModel checks that the first argument is the model "net" and that there are at most maxArgs arguments.
func checkQdeviceModel(c *console.Call, maxArgs int) error {
	if len(c.Args) == 0 || len(c.Args) > maxArgs {
		return console.ErrUsage
	}
	if c.Args[0] != "net" {
		return console.Fail("'%s' is not a valid model value, use 'net'", c.Args[0])
	}
	return nil
}

// manageQnetd tells systemd to start, stop, kill, enable or disable the qnetd server.
func manageQnetd(ctx context.Context, c *console.Call, action string) error {
	if action == "stop" || action == "kill" {
		if _, err := qnetd.Query(ctx, c.Machine, c.Root.QnetdSocket(), "status"); err == nil && !c.UnitIs(ctx, "is-active", qnetdUnit) {
			return console.Fail("Unable to %s quorum device: it was not started by systemd. Terminate the process 'gpcsd qnetd'", action)
		}
	}
	return c.ManageUnit(ctx, action, "quorum device", qnetdUnit)
}

func qdeviceSetup(ctx context.Context, c *console.Call) error {
	if len(c.Args) != 2 || c.Args[0] != "model" {
		return console.ErrUsage
	}
	c.Args = c.Args[1:]
	if err := checkQdeviceModel(c, 1); err != nil {
		return err
	}
	store := certs.Store(c.Root.QnetdStore())
	if store.Ready() {
		return console.Fail("Quorum device 'net' has been already initialized")
	}
	if err := store.Ensure(ctx, time.Now()); err != nil {
		return console.Fail("Unable to initialize quorum device 'net': %v", err)
	}
	c.Report(report.NewInfo("QDEVICE_INITIALIZATION_SUCCESS", "Quorum device 'net' initialized"))
	for _, action := range []string{"enable", "start"} {
		if c.Has("--" + action) {
			if err := manageQnetd(ctx, c, action); err != nil {
				return err
			}
		}
	}
	return nil
}

func qdeviceDestroy(ctx context.Context, c *console.Call) error {
	if err := checkQdeviceModel(c, 1); err != nil {
		return err
	}
	if err := checkQdeviceUnused(ctx, c); err != nil {
		return err
	}
	for _, action := range []string{"stop", "disable"} {
		if err := manageQnetd(ctx, c, action); err != nil {
			return err
		}
	}
	// A later server on this host must not have the nonces, which become stale while the clusters use another witness.
	for _, dir := range []string{c.Root.QnetdNonces(), c.Root.QnetdStore()} {
		if err := os.RemoveAll(dir); err != nil {
			return console.Fail("Unable to destroy quorum device 'net': %s", console.PathReason(err))
		}
	}
	c.Report(report.NewInfo("QDEVICE_DESTROY_SUCCESS", "Quorum device 'net' configuration files removed"))
	return nil
}

// QdeviceStatus implements "pcs qdevice status".
func QdeviceStatus(ctx context.Context, c *console.Call) error {
	if err := checkQdeviceModel(c, 2); err != nil {
		return err
	}
	summary, list := "status", "list"
	if c.Has("--full") {
		summary, list = summary+" verbose", list+" verbose"
	}
	if len(c.Args) == 2 {
		list += " cluster " + qnetd.Quote(c.Args[1])
	}
	var text string
	for _, request := range []string{summary, list} {
		out, err := qnetd.Query(ctx, c.Machine, c.Root.QnetdSocket(), request)
		switch {
		case errors.Is(err, qnetd.ErrNotRunning):
			return console.Fail("Quorum device 'net' is not running")
		case err != nil:
			return console.Fail("Unable to get status of quorum device 'net': %v", err)
		}
		text += out
	}
	_, err := fmt.Fprintln(c.Stdout, text)
	return err
}

// checkQdeviceUnused returns an error if clusters are connected to the qnetd server. With --force, it only warns.
func checkQdeviceUnused(ctx context.Context, c *console.Call) error {
	text, err := qnetd.Query(ctx, c.Machine, c.Root.QnetdSocket(), "list")
	if err != nil {
		return nil // a server that is stopped or does not respond serves no cluster
	}
	var clusters []string
	for _, line := range strings.Split(text, "\n") {
		if name, ok := strings.CutPrefix(line, `Cluster "`); ok {
			clusters = append(clusters, "'"+strings.TrimSuffix(name, `":`)+"'")
		}
	}
	if len(clusters) == 0 {
		return nil
	}
	return c.Conclude(report.List{report.NewOverridable("QDEVICE_USED_BY_CLUSTERS",
		"Quorum device is currently being used by cluster(s): "+strings.Join(clusters, ", "),
		report.Force, c.Has("--force"))})
}

// qdeviceSign signs a cluster's certificate request from standard input, and prints the certificate in base64.
// Provisioning tools use this command.
func qdeviceSign(_ context.Context, c *console.Call) error {
	request, err := certificateInput(c)
	if err != nil {
		return err
	}
	name, _ := c.Value("--name")
	cert, err := certs.Store(c.Root.QnetdStore()).Sign(request, name, time.Now())
	if err != nil {
		return console.Fail("Unable to sign quorum device certificate: %v", err)
	}
	_, err = fmt.Fprintln(c.Stdout, base64.StdEncoding.EncodeToString(cert))
	return err
}

// certificateInput reads a certificate or a request from standard input. It accepts base64, as pcs does, or the
// unencoded data.
func certificateInput(c *console.Call) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(c.Stdin, 1<<20))
	if err != nil || len(data) == 0 {
		return nil, console.Fail("expected a certificate on standard input")
	}
	if plain, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(string(data)), "")); err == nil {
		return plain, nil
	}
	return data, nil
}

// newQdeviceClient returns the hidden command group "pcs qdevice net-client". Provisioning tools such as the Ansible
// role ha_cluster use it. Its commands read certificates from standard input.
func newQdeviceClient() *subcommand.Command {
	store := func(problem string, put func(certs.Node, []byte) error) subcommand.Handler {
		return subcommand.WithoutArgs(func(_ context.Context, c *console.Call) error {
			data, err := certificateInput(c)
			if err != nil {
				return err
			}
			if err := put(certs.Node(c.Root.QdeviceStore()), data); err != nil {
				return console.Fail("%s: %v", problem, err)
			}
			return nil
		})
	}
	return subcommand.Group(command.Descriptor{
		Name:    "qdevice net-client",
		Summary: "Manage this host's quorum device client certificates.",
		Hidden:  true,
	},
		subcommand.New(command.Descriptor{
			Name:       "qdevice net-client setup",
			Summary:    "Create the certificate store from the CA certificate on standard input.",
			Permission: auth.Super,
			Exempt:     command.LocalFiles,
		}, store("Unable to initialize quorum device 'net'", certs.Node.Init)),
		subcommand.New(command.Descriptor{
			Name:       "qdevice net-client import-certificate",
			Summary:    "Import this host's certificate and key from standard input.",
			Permission: auth.Super,
			Exempt:     command.LocalFiles,
		}, store("Unable to import quorum device certificate", certs.Node.Import)),
		newQdeviceNetClientDestroy(),
	)
}

func newQdeviceNetClientDestroy() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "qdevice net-client destroy",
		Summary:    "Delete the certificate store if it exists.",
		Permission: auth.Super,
		Exempt:     command.LocalFiles,
	}, subcommand.WithoutArgs(qdeviceClientDestroy))
}

func qdeviceClientDestroy(_ context.Context, c *console.Call) error {
	if err := certs.Node(c.Root.QdeviceStore()).Destroy(); err != nil {
		return console.Fail("Unable to destroy quorum device 'net': %s", console.PathReason(err))
	}
	return nil
}
