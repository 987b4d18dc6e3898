// Package ipmisim runs OpenIPMI's BMC simulator, ipmi_sim, as an independent IPMI implementation for tests and
// benchmarks. The power state of the simulated machine is kept in a file. A shell command updates that file, so a test
// can simulate a BMC that is slow or falsely reports success.
package ipmisim

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/fence"
	"gpcs/internal/fence/device"
	"gpcs/test/testutil/wait"
)

// Program is the path of the simulator, which is in the package openipmi.
const Program = "/usr/bin/ipmi_sim"

const config = `name "board"
set_working_mc 0x20
startlan 1
  addr 127.0.0.1 PORT
  priv_limit admin
  allowed_auths_operator none md2 md5 straight
  allowed_auths_admin none md2 md5 straight
  guid a123456789abcdefa123456789abcdef
endlan
chassis_control "DIR/power 0x20"
user 2 true "admin" "secret" admin 10 none md2 md5 straight
`

const commands = "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr\nmc_enable 0x20\n"

const power = `#!/bin/sh
op=$2
shift 2
while [ $# -gt 0 ]; do
    case $op in
    get) [ "$1" = power ] && echo "power:$(cat DIR/state)"; shift;;
    set) if [ "$1" = power ]; then
            SWITCH
         fi
         shift 2;;
    *) shift;;
    esac
done
`

// Shell commands that the BMC runs for a power request. $2 is 0 for off and 1 for on.
const (
	Obey  = `echo "$2" >DIR/state`
	Lie   = `:`
	Delay = `(sleep 1; echo "$2" >DIR/state) >/dev/null 2>&1 &`
)

// Board is a running simulated BMC.
type Board struct {
	dir, port string
	sim       *exec.Cmd
}

// Start starts a BMC on a loopback port. It takes exclusive use of dir. powerCommand is Obey, Lie or Delay. The process
// is killed when the calling OS thread exits.
func Start(dir string, port int, powerCommand string) (*Board, error) {
	b := &Board{dir: dir, port: strconv.Itoa(port)}
	replacer := strings.NewReplacer("SWITCH", strings.ReplaceAll(powerCommand, "DIR", dir), "DIR", dir, "PORT", b.port)
	for name, text := range map[string]string{"lan.conf": config, "sim.emu": commands, "power": power} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(replacer.Replace(text)), 0o755); err != nil {
			return nil, err
		}
	}
	if err := b.SetOn(); err != nil {
		return nil, err
	}
	b.sim = exec.Command(Program, "-c", "lan.conf", "-f", "sim.emu", "-s", filepath.Join(dir, "persist"), "-n")
	b.sim.Dir, b.sim.SysProcAttr = dir, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := b.sim.Start(); err != nil {
		return nil, err
	}
	if err := b.awaitReady(); err != nil {
		b.Stop()
		return nil, fmt.Errorf("wait for ipmi_sim: %w", err)
	}
	return b, nil
}

// awaitReady waits until the BMC responds to an RMCP presence ping.
func (b *Board) awaitReady() error {
	const ping = "\x06\x00\xff\x06\x00\x00\x11\xbe\x80\x00\x00\x00"
	conn, err := net.Dial("udp", "127.0.0.1:"+b.port)
	if err != nil {
		return err
	}
	defer conn.Close()
	return wait.Poll(20*time.Second, 10*time.Millisecond, func() error {
		_, _ = conn.Write([]byte(ping)) // if this fails, so does the read
		_ = conn.SetReadDeadline(time.Now().Add(time.Second))
		_, err := conn.Read(make([]byte, 64))
		return err
	})
}

// Stop kills the BMC and waits for it to exit.
func (b *Board) Stop() {
	_ = b.sim.Process.Kill()
	_ = b.sim.Wait() // always reports the kill signal
}

func (b *Board) state() string { return filepath.Join(b.dir, "state") }

// SetOn sets the machine's power state to on, bypassing the BMC.
func (b *Board) SetOn() error { return os.WriteFile(b.state(), []byte("1\n"), 0o600) }

// On reports whether the machine is on.
func (b *Board) On() (bool, error) {
	data, err := os.ReadFile(b.state())
	return strings.TrimSpace(string(data)) == "1", err
}

// Parameters returns the fence_ipmilan parameters for this BMC.
func (b *Board) Parameters() map[string]string {
	return map[string]string{"ip": "127.0.0.1", "ipport": b.port, "username": "admin", "password": "secret", "lanplus": "1",
		"cipher": "3", "pcmk_host_list": "machine"}
}

// Off powers the machine off with the same code that the cluster uses for fencing. extraParams are additional device
// parameters in the form name=value. An empty value removes the parameter.
func (b *Board) Off(timeout time.Duration, extraParams ...string) fence.Reply {
	params := b.Parameters()
	for _, m := range extraParams {
		name, value, _ := strings.Cut(m, "=")
		if params[name] = value; value == "" {
			delete(params, name)
		}
	}
	d := fence.Device{ID: "bmc", Agent: "fence_ipmilan", Params: params}
	return device.New(paths.Root("/"), nil).Fence(context.Background(), device.Job{Job: fence.Job{
		Device: d, Action: fence.Off, Target: "machine",
		TimeoutMS: timeout.Milliseconds(), Retries: d.Retries(fence.Off)}})
}
