package fanout

import (
	"encoding/binary"
	"net/netip"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/netlink"
)

const monitoredGroups = unix.RTMGRP_LINK | unix.RTMGRP_NEIGH | unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR |
	unix.RTMGRP_IPV4_ROUTE | unix.RTMGRP_IPV6_ROUTE | unix.RTMGRP_IPV4_RULE | 1<<(unix.RTNLGRP_IPV6_RULE-1)

// changeInterval limits the rate of samples on a host whose routes change all the time.
const changeInterval = 100 * time.Millisecond

// monitor makes every flow take a new sample when the host's network changes.
type monitor struct {
	subscription   *netlink.Subscription
	neighbors      map[neighbor]string // link-layer addresses
	changed        chan struct{}
	devicesChanged atomic.Bool
	closing        chan struct{}
	running        sync.WaitGroup
}

type neighbor struct {
	device  uint32
	address netip.Addr
}

func startMonitor(d *devices, changes *atomic.Uint32) (*monitor, error) {
	subscription, err := netlink.Subscribe(monitoredGroups)
	if err != nil {
		return nil, err
	}
	m := &monitor{subscription: subscription, changed: make(chan struct{}, 1), closing: make(chan struct{})}
	m.loadNeighbors()
	m.running.Go(m.readNotifications)
	m.running.Go(func() { m.applyChanges(d, changes) })
	return m, nil
}

func (m *monitor) close() error {
	close(m.closing)
	defer m.running.Wait()
	return m.subscription.Close()
}

func (m *monitor) readNotifications() {
	defer close(m.changed)
	for messages, ok := m.subscription.Wait(); ok; messages, ok = m.subscription.Wait() {
		changed := messages == nil // some were lost
		if changed {
			m.devicesChanged.Store(true)
			m.loadNeighbors()
		}
		for _, message := range messages {
			switch message.Header.Type {
			case unix.RTM_NEWNEIGH, unix.RTM_DELNEIGH, unix.RTM_GETNEIGH:
				changed = m.updateNeighbor(message) || changed
			case unix.RTM_NEWLINK, unix.RTM_DELLINK, unix.RTM_NEWADDR, unix.RTM_DELADDR:
				m.devicesChanged.Store(true)
				changed = true
			default:
				changed = true
			}
		}
		if changed && len(m.changed) == 0 {
			m.changed <- struct{}{}
		}
	}
}

func (m *monitor) applyChanges(d *devices, changes *atomic.Uint32) {
	for range m.changed {
		changes.Add(1)
		if m.devicesChanged.Swap(false) {
			d.reconcile()
		}
		select {
		case <-time.After(changeInterval):
		case <-m.closing:
			return
		}
	}
}

func (m *monitor) loadNeighbors() {
	m.neighbors = map[neighbor]string{}
	messages, _ := dumpTable(unix.RTM_GETNEIGH) // without them, the periodic samples find a change
	for _, message := range messages {
		m.updateNeighbor(message)
	}
}

// updateNeighbor reports whether a known neighbor has changed or lost its link-layer address. Most
// notifications only change its reachability state.
func (m *monitor) updateNeighbor(message syscall.NetlinkMessage) bool {
	if len(message.Data) < unix.SizeofNdMsg || message.Data[0] == unix.AF_BRIDGE {
		return false
	}
	attributes := message.Data[unix.SizeofNdMsg:]
	address, _ := netip.AddrFromSlice(netlink.FindAttribute(attributes, unix.NDA_DST))
	key := neighbor{binary.NativeEndian.Uint32(message.Data[4:]), address}
	previous, known := m.neighbors[key]
	current := string(netlink.FindAttribute(attributes, unix.NDA_LLADDR))
	if message.Header.Type == unix.RTM_DELNEIGH || current == "" {
		delete(m.neighbors, key)
		return known
	}
	m.neighbors[key] = current
	return known && previous != current
}
