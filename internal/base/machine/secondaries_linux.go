package machine

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// Together with a primary IPv4 address, the kernel removes its secondary addresses and the routes that use them, unless
// promote_secondaries is set. A request cannot ask for that by itself, so AddrDelAlone puts it between one request that
// sets the option and one that clears it. The kernel handles all three within one system call, so the option has the
// administrator's value afterwards even if the process is killed.

const devconfPromoteSecondaries = 20 // IPV4_DEVCONF_PROMOTE_SECONDARIES in linux/ip.h

func (i *localInterfaces) AddrDelAlone(link netlink.Link, addr *netlink.Addr) error {
	if !dropsSecondaries("all") || !dropsSecondaries(link.Attrs().Name) {
		return i.AddrDel(link, addr)
	}
	index := link.Attrs().Index
	header := nl.NewIfAddrmsg(unix.AF_INET)
	length, _ := addr.Mask.Size()
	header.Index, header.Prefixlen = uint32(index), uint8(length)
	removal := nl.NewNetlinkRequest(unix.RTM_DELADDR, unix.NLM_F_ACK)
	removal.AddData(header)
	removal.AddData(nl.NewRtAttr(unix.IFA_LOCAL, addr.IP.To4()))
	removal.AddData(nl.NewRtAttr(unix.IFA_ADDRESS, addr.IP.To4()))
	return executeBetween(promotionRequest(index, 1), removal, promotionRequest(index, 0))
}

// dropsSecondaries reports whether promote_secondaries is known to be 0 for an interface.
func dropsSecondaries(name string) bool {
	text, _ := os.ReadFile("/proc/sys/net/ipv4/conf/" + name + "/promote_secondaries")
	return strings.TrimSpace(string(text)) == "0"
}

// promotionRequest returns a request that sets promote_secondaries for an interface.
func promotionRequest(index int, value uint32) *nl.NetlinkRequest {
	header := nl.NewIfInfomsg(unix.AF_UNSPEC)
	header.Index = int32(index)
	families := nl.NewRtAttr(unix.IFLA_AF_SPEC, nil)
	options := families.AddRtAttr(unix.AF_INET, nil).AddRtAttr(unix.IFLA_INET_CONF, nil)
	options.AddRtAttr(devconfPromoteSecondaries, nl.Uint32Attr(value))
	request := nl.NewNetlinkRequest(unix.RTM_SETLINK, 0)
	request.AddData(header)
	request.AddData(families)
	return request
}

// executeBetween sends three requests in one datagram, and returns the result of the middle one, which must have the
// flag NLM_F_ACK. The kernel runs each request even if an earlier one has failed.
func executeBetween(before, request, after *nl.NetlinkRequest) error {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	if err != nil {
		return fmt.Errorf("open netlink socket: %w", err)
	}
	defer unix.Close(fd)
	datagram := slices.Concat(before.Serialize(), request.Serialize(), after.Serialize())
	if err := unix.Sendto(fd, datagram, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return fmt.Errorf("send netlink request: %w", err)
	}
	for buffer := make([]byte, os.Getpagesize()); ; {
		n, _, err := unix.Recvfrom(fd, buffer, unix.MSG_DONTWAIT) // the responses were queued during the send
		if err != nil {
			return fmt.Errorf("receive netlink response: %w", err)
		}
		responses, err := syscall.ParseNetlinkMessage(buffer[:n])
		if err != nil || len(responses) != 1 || len(responses[0].Data) < 4 {
			return errors.New("the netlink response is invalid")
		}
		if responses[0].Header.Seq != request.Seq {
			continue
		}
		if code := int32(nl.NativeEndian().Uint32(responses[0].Data)); code != 0 {
			return unix.Errno(-code)
		}
		return nil
	}
}
