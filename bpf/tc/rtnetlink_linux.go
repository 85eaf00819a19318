package tc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/netlink"
)

// From linux/pkt_sched.h, linux/pkt_cls.h and linux/rtnetlink.h.
const (
	qdiscHandle   = 0xffff0000
	qdiscParent   = 0xfffffff1 // TC_H_CLSACT, which is also TC_H_INGRESS
	parentIngress = 0xfffffff2
	parentEgress  = 0xfffffff3

	tcaKind      = 1
	tcaOptions   = 2
	tcaBPFFD     = 6
	tcaBPFName   = 7
	tcaBPFFlags  = 8
	directAction = 1
)

// header is struct tcmsg.
type header struct {
	_                    uint32
	Device               int32
	Handle, Parent, Info uint32
}

func (h header) encode(kind string) []byte {
	b, _ := binary.Append(nil, binary.NativeEndian, h) // cannot fail for this type
	if kind == "" {
		return b
	}
	return netlink.AppendAttribute(b, tcaKind, []byte(kind+"\x00"))
}

// parseMessage returns zero values for a truncated message.
func parseMessage(body []byte) (h header, kind string, options []byte) {
	n, err := binary.Decode(body, binary.NativeEndian, &h)
	if err != nil {
		return header{}, "", nil
	}
	return h, unix.ByteSliceToString(netlink.FindAttribute(body[n:], tcaKind)), netlink.FindAttribute(body[n:], tcaOptions)
}

// device reads and changes the traffic control of a network device.
type device struct {
	conn  *netlink.Conn
	index int32
}

// filter is a filter of the classifier bpf, for all protocols.
type filter struct {
	parent, priority, handle uint32
	name                     string
}

// ensureQdisc adds a clsact qdisc unless its place is taken, and returns the kind that is there.
func (d device) ensureQdisc() (string, error) {
	request := header{Device: d.index, Handle: qdiscHandle, Parent: qdiscParent}.encode("clsact")
	_, refusal := d.conn.Request(unix.RTM_NEWQDISC, unix.NLM_F_CREATE|unix.NLM_F_EXCL, request)
	if !errors.Is(refusal, unix.EEXIST) {
		return "clsact", refusal
	}
	bodies, err := d.conn.Request(unix.RTM_GETQDISC, unix.NLM_F_DUMP, header{}.encode(""))
	for _, body := range bodies {
		if h, kind, _ := parseMessage(body); h.Device == d.index && h.Parent == qdiscParent {
			return kind, nil
		}
	}
	return "", errors.Join(refusal, err)
}

func (d device) encodeFilter(f filter) []byte {
	protocol := binary.NativeEndian.Uint16([]byte{0, unix.ETH_P_ALL}) // in network byte order
	return header{Device: d.index, Handle: f.handle, Parent: f.parent, Info: f.priority<<16 | uint32(protocol)}.encode("bpf")
}

// addFilter returns EINVAL if another classifier or protocol has the priority.
func (d device) addFilter(f filter, programFD int) error {
	// The kernel would choose 1, which other software replaces as its own, and would reuse the handle of
	// a lapsed filter that a second process is about to delete.
	f.handle = 1<<30 | rand.Uint32N(1<<30)
	options := netlink.AppendAttribute(nil, tcaBPFFD, binary.NativeEndian.AppendUint32(nil, uint32(programFD)))
	options = netlink.AppendAttribute(options, tcaBPFName, []byte(f.name+"\x00"))
	options = netlink.AppendAttribute(options, tcaBPFFlags, binary.NativeEndian.AppendUint32(nil, directAction))
	_, err := d.conn.Request(unix.RTM_NEWTFILTER, unix.NLM_F_CREATE|unix.NLM_F_EXCL, netlink.AppendAttribute(d.encodeFilter(f), tcaOptions, options))
	return err
}

// listFilters returns none for a device or qdisc that is gone, and those of an ingress qdisc twice.
func (d device) listFilters() (filters []filter, _ error) {
	for _, parent := range []uint32{parentIngress, parentEgress} {
		bodies, err := d.conn.Request(unix.RTM_GETTFILTER, unix.NLM_F_DUMP, header{Device: d.index, Parent: parent}.encode(""))
		if err != nil {
			return nil, fmt.Errorf("list clsact filters: %w", err)
		}
		for _, body := range bodies {
			if h, kind, options := parseMessage(body); kind == "bpf" && h.Handle != 0 {
				filters = append(filters, filter{parent, h.Info >> 16, h.Handle, unix.ByteSliceToString(netlink.FindAttribute(options, tcaBPFName))})
			}
		}
	}
	return filters, nil
}

func (d device) deleteFilters(matches func(name string) bool) error {
	filters, failure := d.listFilters()
	for _, f := range filters {
		if !matches(f.name) {
			continue
		}
		_, err := d.conn.Request(unix.RTM_DELTFILTER, 0, d.encodeFilter(f))
		// The filter, its chain or qdisc, or the device may already be gone.
		if err != nil && !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.ENODEV) {
			failure = errors.Join(failure, fmt.Errorf("delete clsact filter: %w", err))
		}
	}
	return failure
}
