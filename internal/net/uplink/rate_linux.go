package uplink

import (
	"encoding/binary"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/ethtool"
	"github.com/sotto-edge/sotto/internal/net/netlink"
)

// From linux/rtnetlink.h and linux/pkt_sched.h.
const (
	sizeofTcMsg = 20
	rootHandle  = 0xffffffff

	tcaKind, tcaOptions, tcaStats = 1, 2, 3
	tbfParms, tbfRate64           = 1, 4
	htbParms, htbInit, htbCeil64  = 1, 2, 7
	cakeBaseRate64                = 2

	// Offsets in tc_tbf_qopt, tc_htb_opt, tc_htb_glob and tc_stats.
	tbfRateAt, htbCeilAt, htbDefaultAt, backlogAt = 8, 20, 8, 32
)

// readRate returns the lower of a device's speed and its shaper's rate, in bit/s, or 0.
func readRate(device string) float64 {
	speed := ethtool.ReadSpeed(device)
	if speed <= 10e6 { // the placeholder of TUN and TAP devices on older kernels
		speed = 0
	}
	return findLowest(speed, 8*float64(readShaperRate(findIndex(device))))
}

// readShaperRate returns the bytes per second that the root queueing discipline lets pass, or 0.
func readShaperRate(index uint32) (rate uint64) {
	for _, q := range dumpTrafficControl(unix.RTM_GETQDISC, index) {
		switch {
		case q.parent != rootHandle:
		case q.kind == "tbf":
			return max(q.read32(tbfParms, tbfRateAt), q.read64(tbfRate64))
		case q.kind == "cake":
			return q.read64(cakeBaseRate64)
		case q.kind == "htb" && q.read32(htbInit, htbDefaultAt) != 0: // otherwise unclassified traffic is not shaped
			for _, class := range dumpTrafficControl(unix.RTM_GETTCLASS, index) {
				if class.kind == "htb" {
					rate = max(rate, class.read32(htbParms, htbCeilAt), class.read64(htbCeil64))
				}
			}
		}
	}
	return rate
}

// readBacklog returns the bytes that wait for a device's link.
func readBacklog(device string) (bytes uint32) {
	for _, q := range dumpTrafficControl(unix.RTM_GETQDISC, findIndex(device)) {
		if q.kind == "netem" { // it holds packets on an idle link too
			return 0
		}
		bytes = max(bytes, q.backlog)
	}
	return bytes
}

// findIndex returns a device's index, or 0. net.InterfaceByName would dump all devices.
func findIndex(device string) uint32 {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0
	}
	defer unix.Close(fd)
	request, err := unix.NewIfreq(device)
	if err != nil || unix.IoctlIfreq(fd, unix.SIOCGIFINDEX, request) != nil {
		return 0
	}
	return request.Uint32()
}

// tcObject is a queueing discipline or a class.
type tcObject struct {
	index, parent uint32
	backlog       uint32 // bytes, with those of its children
	kind          string
	options       map[uint16][]byte
}

// dumpTrafficControl returns nothing where netlink is not allowed. A full queue then shows the rate.
func dumpTrafficControl(request uint16, index uint32) (objects []tcObject) {
	body := make([]byte, sizeofTcMsg)
	binary.NativeEndian.PutUint32(body[4:], index)
	messages, _ := netlink.Dump(request, body)
	for _, m := range messages {
		if o := parseTrafficControl(m); o.index == index {
			objects = append(objects, o)
		}
	}
	return objects
}

func parseTrafficControl(b []byte) tcObject {
	if len(b) < sizeofTcMsg {
		return tcObject{}
	}
	o := tcObject{index: binary.NativeEndian.Uint32(b[4:]), parent: binary.NativeEndian.Uint32(b[12:]), options: map[uint16][]byte{}}
	for kind, value := range netlink.Attributes(b[sizeofTcMsg:]) {
		switch kind &^ unix.NLA_F_NESTED {
		case tcaKind:
			o.kind = unix.ByteSliceToString(value)
		case tcaStats:
			if len(value) >= backlogAt+4 {
				o.backlog = binary.NativeEndian.Uint32(value[backlogAt:])
			}
		case tcaOptions:
			for option, value := range netlink.Attributes(value) {
				o.options[option] = value
			}
		}
	}
	return o
}

func (o tcObject) read32(option uint16, offset int) uint64 {
	if b := o.options[option]; len(b) >= offset+4 {
		return uint64(binary.NativeEndian.Uint32(b[offset:]))
	}
	return 0
}

func (o tcObject) read64(option uint16) uint64 {
	if b := o.options[option]; len(b) >= 8 {
		return binary.NativeEndian.Uint64(b)
	}
	return 0
}
