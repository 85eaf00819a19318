// Command isolate runs a command in a new network namespace. It needs root, but no other program.
// Tests use it through scripts/isolate/run.sh.
//
// The namespace has loopback, and a veth pair with the address 198.18.0.1/24 and the default route,
// because Firefox needs an address that is not loopback.
package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"slices"

	"golang.org/x/sys/unix"
)

const (
	device, peerDevice = "sotto0", "sotto1"

	vethInfoPeer    = 1 // VETH_INFO_PEER
	addrGenModeNone = 1 // IN6_ADDR_GEN_MODE_NONE
)

func main() {
	fmt.Fprintln(os.Stderr, "isolate:", execIsolated(os.Args[1:]))
	os.Exit(125)
}

// execIsolated returns only on failure.
func execIsolated(command []string) error {
	if len(command) == 0 {
		return errors.New("usage: isolate COMMAND [ARGUMENT...]")
	}
	program, err := exec.LookPath(command[0])
	if err != nil {
		return err
	}
	runtime.LockOSThread() // the namespace is that of this thread, which then becomes the command
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("create a network namespace, which needs root: %w", err)
	}
	if err := configureNetwork(); err != nil {
		return fmt.Errorf("configure the network namespace: %w", err)
	}
	return unix.Exec(program, command, os.Environ())
}

func configureNetwork() error {
	veth := encodeAttribute(unix.IFLA_LINKINFO,
		encodeAttribute(unix.IFLA_INFO_KIND, []byte("veth")),
		encodeAttribute(unix.IFLA_INFO_DATA, encodeAttribute(vethInfoPeer, encodeLink(peerDevice, 0))))
	if err := sendRequest(unix.RTM_NEWLINK, encodeLink(device, 0), veth); err != nil {
		return fmt.Errorf("add a veth pair: %w", err)
	}
	// A link-local address would appear seconds later, and Chromium aborts its requests on that
	// network change.
	noLinkLocal := encodeAttribute(unix.IFLA_AF_SPEC,
		encodeAttribute(unix.AF_INET6, encodeAttribute(unix.IFLA_INET6_ADDR_GEN_MODE, []byte{addrGenModeNone})))
	for _, name := range []string{device, peerDevice} {
		if err := sendRequest(unix.RTM_SETLINK, encodeLink(name, 0), noLinkLocal); err != nil && !errors.Is(err, unix.EAFNOSUPPORT) {
			return fmt.Errorf("disable the link-local address of %s: %w", name, err)
		}
	}
	for _, name := range []string{"lo", device, peerDevice} {
		if err := sendRequest(unix.RTM_SETLINK, encodeLink(name, unix.IFF_UP)); err != nil {
			return fmt.Errorf("set %s up: %w", name, err)
		}
	}
	link, err := net.InterfaceByName(device)
	if err != nil {
		return err
	}
	index := uint32(link.Index)
	address := unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: 24, Index: index}
	if err := sendRequest(unix.RTM_NEWADDR, encode(address), encodeAttribute(unix.IFA_LOCAL, []byte{198, 18, 0, 1})); err != nil {
		return fmt.Errorf("add the address: %w", err)
	}
	route := unix.RtMsg{Family: unix.AF_INET, Table: unix.RT_TABLE_MAIN, Protocol: unix.RTPROT_BOOT, Scope: unix.RT_SCOPE_LINK, Type: unix.RTN_UNICAST}
	if err := sendRequest(unix.RTM_NEWROUTE, encode(route), encodeAttribute(unix.RTA_OIF, encode(index))); err != nil {
		return fmt.Errorf("add the default route: %w", err)
	}
	return nil
}

// sendRequest sends an rtnetlink request and returns the kernel's verdict.
func sendRequest(kind uint16, parts ...[]byte) error {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	body := slices.Concat(parts...)
	header := unix.NlMsghdr{Len: uint32(unix.SizeofNlMsghdr + len(body)), Type: kind, Flags: unix.NLM_F_REQUEST | unix.NLM_F_ACK | unix.NLM_F_CREATE}
	if _, err := unix.Write(fd, append(encode(header), body...)); err != nil {
		return err
	}
	reply := make([]byte, 4096)
	if _, err := unix.Read(fd, reply); err != nil {
		return err
	}
	if code := int32(binary.NativeEndian.Uint32(reply[unix.SizeofNlMsghdr:])); code != 0 {
		return unix.Errno(-code)
	}
	return nil
}

// encodeLink names a device, and flags to set on it.
func encodeLink(name string, flags uint32) []byte {
	return append(encode(unix.IfInfomsg{Flags: flags, Change: flags}), encodeAttribute(unix.IFLA_IFNAME, []byte(name+"\x00"))...)
}

func encodeAttribute(kind uint16, parts ...[]byte) []byte {
	value := slices.Concat(parts...)
	padding := make([]byte, -len(value)&3)
	return slices.Concat(encode(unix.RtAttr{Len: uint16(unix.SizeofRtAttr + len(value)), Type: kind}), value, padding)
}

func encode(fixedSize any) []byte {
	b, err := binary.Append(nil, binary.NativeEndian, fixedSize)
	if err != nil {
		panic(err)
	}
	return b
}
