package lab

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/netlink"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// From linux/netfilter/nfnetlink_queue.h and linux/netfilter.h.
const (
	queuePacket, queueVerdict, queueConfig = 0, 1, 2 // messages

	attributePacket, attributeVerdict, attributePayload = 1, 2, 10
	attributeCommand, attributeParameters               = 1, 2

	commandBind, copyPacket    = 1, 2
	verdictDrop, verdictAccept = 0, 1
)

// WAN is a wide-area link. It holds packets in a netfilter queue, because not every kernel has netem. Only
// inbound packets wait, for a whole round trip: an outbound one would count against its socket's buffer.
// The other faults of a lab apply on top of it, and Heal leaves it in place.
type WAN struct {
	rtt time.Duration

	mu      sync.Mutex
	loss    float64
	watched []byte
	matches int
}

// DelaySite puts a WAN between the given nodes and the others with the database, until the test ends.
// Clients reach every node without delay.
func (l *Lab) DelaySite(t T, rtt time.Duration, site ...*Node) *WAN {
	t.Helper()
	port := l.Database.addr.Port()
	rules := []string{fmt.Sprintf("INPUT -p tcp --sport %d", port), fmt.Sprintf("OUTPUT -p tcp --dport %d", port)}
	for _, n := range l.Others(site...) {
		rules = append(rules, "INPUT -s "+n.Addr.String(), "OUTPUT -d "+n.Addr.String())
	}
	w := &WAN{rtt: rtt}
	for _, n := range site {
		w.attach(t, &n.Machine, rules)
	}
	return w
}

// DelayClients puts a WAN between the clients and the HTTPS and media ports of a node that is no part of a
// delayed site, until the test ends.
func (n *Node) DelayClients(t T, rtt time.Duration) {
	t.Helper()
	rule := fmt.Sprintf("INPUT -s %s -p %%s --dport %d", n.lab.host, n.Ports.HTTPS)
	(&WAN{rtt: rtt}).attach(t, &n.Machine, []string{fmt.Sprintf(rule, "tcp"), fmt.Sprintf(rule, "udp")})
}

// SetLoss drops this share of the packets in each direction.
func (w *WAN) SetLoss(share float64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.loss = share
}

// CountPackets returns the number of packets with a text that leave the site while f runs. Of the traffic
// on the link, only that with the database is plaintext, so each such packet is a statement.
func (w *WAN) CountPackets(text string, f func()) int {
	w.mu.Lock()
	w.watched, w.matches = []byte(text), 0
	w.mu.Unlock()
	f()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.watched = nil
	return w.matches
}

// heldPacket is a packet that waits for its verdict.
type heldPacket struct {
	id  []byte
	due time.Time
}

func (w *WAN) attach(t T, m *Machine, rules []string) {
	t.Helper()
	if m.network == nil {
		t.Fatal(errNeedsNamespaces)
	}
	queue := must.Get(openQueue(m))(t)
	var isStopped atomic.Bool
	var serving sync.WaitGroup
	serving.Go(func() { w.serveQueue(queue, &isStopped) })
	t.Cleanup(func() {
		isStopped.Store(true)
		serving.Wait()
		_ = unix.Close(queue) // the rules then let packets pass
	})
	const target = " -j NFQUEUE --queue-bypass\n"
	must.Succeed(t, runScript(m, "*mangle\n-A "+strings.Join(rules, target+"-A ")+target+"COMMIT", "iptables-restore", "--noflush"))
}

// serveQueue runs on a thread with the highest priority: nodes take a late acknowledgment for a lost host.
func (w *WAN) serveQueue(queue int, isStopped *atomic.Bool) {
	runtime.LockOSThread()                                      // the thread ends with the goroutine
	_ = unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), -20) // only a busy machine needs it
	var held []heldPacket
	for buf := make([]byte, 1<<17); !isStopped.Load(); {
		for ; len(held) > 0 && time.Until(held[0].due) <= 0; held = held[1:] {
			sendVerdict(queue, held[0].id, verdictAccept)
		}
		wait := w.rtt
		if len(held) > 0 {
			wait = max(time.Until(held[0].due), 0)
		}
		_, _ = unix.Ppoll([]unix.PollFd{{Fd: int32(queue), Events: unix.POLLIN}}, new(unix.NsecToTimespec(int64(wait))), nil) // the read tells
		const headers = unix.SizeofNlMsghdr + 4
		n, _ := unix.Read(queue, buf) // one message; after an overrun, packets are lost
		if n < headers || binary.NativeEndian.Uint16(buf[4:]) != unix.NFNL_SUBSYS_QUEUE<<8|queuePacket {
			continue
		}
		attributes := maps.Collect(netlink.Attributes(buf[headers:n]))
		header := attributes[attributePacket] // ID, protocol and hook
		id, isInbound := bytes.Clone(header[:4]), header[6] == unix.NF_INET_LOCAL_IN
		switch {
		case !w.inspectPacket(attributes[attributePayload], isInbound):
			sendVerdict(queue, id, verdictDrop)
		case isInbound:
			held = append(held, heldPacket{id, time.Now().Add(w.rtt)})
		default:
			sendVerdict(queue, id, verdictAccept)
		}
	}
}

// inspectPacket counts a packet, and reports whether it arrives.
func (w *WAN) inspectPacket(packet []byte, isInbound bool) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !isInbound && w.watched != nil && bytes.Contains(packet, w.watched) {
		w.matches++
	}
	return rand.Float64() >= w.loss
}

// openQueue binds to queue 0 of a machine.
func openQueue(m *Machine) (queue int, err error) {
	m.Do(func() {
		queue, err = unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_NETFILTER)
	})
	if err != nil {
		return 0, fmt.Errorf("lab: open a netfilter queue: %w", err)
	}
	if err := errors.Join(
		unix.SetsockoptInt(queue, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 16<<20),
		writeQueueMessage(queue, queueConfig, attributeCommand, []byte{commandBind, 0, 0, 0}),
		writeQueueMessage(queue, queueConfig, attributeParameters, []byte{0, 0, 0xff, 0xff, copyPacket}),
	); err != nil {
		return 0, errors.Join(fmt.Errorf("lab: bind a netfilter queue: %w", err), unix.Close(queue))
	}
	return queue, nil
}

func sendVerdict(queue int, id []byte, verdict byte) {
	_ = writeQueueMessage(queue, queueVerdict, attributeVerdict, append([]byte{0, 0, 0, verdict}, id...)) // the packet then counts as lost
}

// writeQueueMessage sends a message with one attribute of at most eight bytes.
func writeQueueMessage(queue int, kind, attribute uint16, value []byte) error {
	message := struct {
		unix.NlMsghdr
		unix.Nfgenmsg
		unix.NlAttr
		Value [8]byte
	}{
		NlMsghdr: unix.NlMsghdr{Type: unix.NFNL_SUBSYS_QUEUE<<8 | kind, Flags: unix.NLM_F_REQUEST},
		NlAttr:   unix.NlAttr{Len: uint16(unix.SizeofNlAttr + len(value)), Type: attribute},
	}
	copy(message.Value[:], value)
	message.NlMsghdr.Len = uint32(binary.Size(message))
	text, _ := binary.Append(nil, binary.NativeEndian, message) // cannot fail for this type
	_, err := unix.Write(queue, text)
	return err
}
