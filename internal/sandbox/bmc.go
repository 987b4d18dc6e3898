package sandbox

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bougou/go-ipmi/pkg/bmc"
	"github.com/bougou/go-ipmi/pkg/hal"
	"github.com/bougou/go-ipmi/pkg/hal/mock"
	"github.com/bougou/go-ipmi/pkg/handlers"
	"github.com/bougou/go-ipmi/pkg/server"
	"github.com/bougou/go-ipmi/pkg/transport/udp"
	"github.com/bougou/go-ipmi/pkg/types"
	"golang.org/x/sys/unix"
)

// Credentials for the nodes' baseboard management controllers (BMCs).
const (
	BMCUser     = "admin"
	BMCPassword = "secret"
)

// bmcPort is the primary RMCP port, which IPMI over LAN uses.
const bmcPort = "623"

// BMCAddress returns the address of the i-th node's BMC on the management network. For node1 it is 192.168.2.10.
func BMCAddress(i int) string { return fmt.Sprintf("192.168.2.%d", 9+i) }

// managementAddress returns the address of the i-th node itself on the management network.
func managementAddress(i int) string { return fmt.Sprintf("192.168.2.%d", 109+i) }

// bmcStartTimeout is how long the BMCs may take to become ready.
const bmcStartTimeout = 5 * time.Second

// startBMCs starts the process that simulates the BMCs of all nodes. The process runs in the client's network
// namespace. It uses the host's file system, because it boots nodes.
func (s *Sandbox) startBMCs() error {
	hub, err := s.leader(Client)
	if err != nil {
		return err
	}
	log, err := os.OpenFile(filepath.Join(s.dir, "bmc.log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := &exec.Cmd{Path: s.conf.Executable, Args: []string{"gpcs", argSandbox, argBMC, s.dir, argBMC}, Dir: "/",
		Env: nodeEnvironment(), Stdout: log, Stderr: log, SysProcAttr: &unix.SysProcAttr{Setsid: true}}
	if err := runInNamespaces(hub, unix.CLONE_NEWNET, cmd.Start); err != nil {
		return fmt.Errorf("cannot start the BMCs: %w", err)
	}
	s.trackChild(cmd)
	ready := filepath.Join(s.dir, bmcReady)
	for deadline := time.Now().Add(bmcStartTimeout); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		if exists(ready) {
			return nil
		}
	}
	text, _ := os.ReadFile(log.Name())
	return fmt.Errorf("the BMCs did not start: %s", text)
}

// bmcReady is the file that is created in the sandbox directory once the BMCs are listening.
const bmcReady = "bmc.ready"

// runBMCs is the main function of the BMC process.
func runBMCs(dir string) error {
	s, err := Open(filepath.Base(dir))
	if err != nil {
		return err
	}
	var wg sync.WaitGroup
	for i, node := range s.conf.Nodes {
		conn, err := udp.Listen(net.JoinHostPort(BMCAddress(i+1), bmcPort))
		if err != nil {
			return fmt.Errorf("BMC of %s: %w", node, err)
		}
		b := bmc.New(bmc.DeviceInfo{DeviceID: 32, DeviceRevision: 1, FirmwareMajor: 1, IPMIVersion: 0x20, ManufacturerID: 0x157, ProductID: 1},
			machineID(dir, node), &machine{HAL: mock.New(), power: &chassis{ChassisHAL: &mock.Chassis{}, s: s, node: node}})
		user, err := b.Users.Add(2, BMCUser)
		if err != nil {
			return err
		}
		user.SetPassword([]byte(BMCPassword))
		user.Enabled = true
		user.ChannelAccess[1] = bmc.UserChannelAccess{MaxPrivilege: bmc.PrivilegeLevelAdministrator, Enabled: true}
		wg.Go(func() {
			if err := server.NewServer(b, conn, server.WithHandlerRegistry(bmcCommands())).Serve(context.Background()); err != nil {
				fmt.Fprintf(os.Stderr, "BMC of %s: %v\n", node, err)
			}
		})
	}
	if err := os.WriteFile(filepath.Join(dir, bmcReady), nil, 0o600); err != nil {
		return err
	}
	wg.Wait()
	return errors.New("all BMCs have exited")
}

// bmcCommands returns the library's commands and Get System GUID.
func bmcCommands() *handlers.Registry {
	r := handlers.NewRegistry()
	handlers.RegisterAllHandlers(r)
	r.RegisterFunc(types.CommandGetSystemGUID, func(_ context.Context, c *handlers.HandlerContext, _ []byte) ([]byte, types.CompletionCode, error) {
		return slices.Clone(c.BMC.GUID[:]), types.CodeOK, nil
	})
	return r
}

// PowerEvent records that a BMC switched a node on or off.
type PowerEvent struct {
	At   time.Time
	Node string
	On   bool
}

// PowerEvents returns the power commands that the BMCs have received, oldest first.
func (s *Sandbox) PowerEvents() ([]PowerEvent, error) {
	text, err := os.ReadFile(filepath.Join(s.dir, "bmc.log"))
	if err != nil {
		return nil, err
	}
	var events []PowerEvent
	for _, line := range strings.Split(string(text), "\n") {
		var at string
		var e PowerEvent
		if n, _ := fmt.Sscanf(line, powerLine, &at, &e.Node, &e.On); n != 3 {
			continue
		}
		if e.At, err = time.Parse(time.RFC3339Nano, at); err == nil {
			events = append(events, e)
		}
	}
	return events, nil
}

// powerLine is the format of a power event in the BMC log.
const powerLine = "%s %s power on=%t"

// machine is the hardware abstraction through which a BMC controls its node.
type machine struct {
	*mock.HAL
	power *chassis
}

// Chassis returns the node's power switch.
func (m *machine) Chassis() hal.ChassisHAL { return m.power }

type chassis struct {
	hal.ChassisHAL
	s    *Sandbox
	node string
}

// PowerState reports whether the node is powered on.
func (c *chassis) PowerState(context.Context) (bool, error) {
	state, err := c.s.State(c.node)
	return state != Off, err
}

// SetPower switches the node on or off. Powering off is synchronous, and powering on is asynchronous.
func (c *chassis) SetPower(_ context.Context, on bool) error {
	fmt.Fprintf(os.Stderr, powerLine+"\n", time.Now().Format(time.RFC3339Nano), c.node, on)
	if on {
		go c.boot() // like a real BMC, respond before the node has booted
		return nil
	}
	if state, err := c.s.State(c.node); err == nil && state == Off {
		return nil // Kill would wait for any other node that is booting, and could then hit this node's next boot
	}
	_, err := c.s.Kill(c.node)
	if errors.Is(err, ErrNotRunning) {
		return nil
	}
	return err
}

func (c *chassis) boot() {
	if state, err := c.s.State(c.node); err == nil && state != Off {
		return
	}
	if err := c.s.Boot(c.node); err != nil {
		fmt.Fprintf(os.Stderr, "%s failed to boot: %v\n", c.node, err)
	}
}

// PowerCycle switches the node off and on.
func (c *chassis) PowerCycle(ctx context.Context) error {
	return errors.Join(c.SetPower(ctx, false), c.SetPower(ctx, true))
}

// ColdReset is the same as PowerCycle.
func (c *chassis) ColdReset(ctx context.Context) error { return c.PowerCycle(ctx) }
