package hostaddr

import (
	"context"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/netlink"
)

// followNotifications returns when the context ends or rtnetlink fails.
func followNotifications(ctx context.Context, changed func()) {
	s, err := netlink.Subscribe(unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR | unix.RTMGRP_IPV4_ROUTE | unix.RTMGRP_IPV6_ROUTE)
	if err != nil {
		return
	}
	defer s.Close()
	defer context.AfterFunc(ctx, func() { _ = s.Close() })()
	changed()
	for messages, ok := s.Wait(); ok; messages, ok = s.Wait() {
		if messages == nil || slices.ContainsFunc(messages, isRelevant) { // nil: some were lost
			changed()
		}
	}
}

// isRelevant leaves out the routes to single networks, of which a router may change many each second.
// A VPN replaces the default route by two of length 1.
func isRelevant(m syscall.NetlinkMessage) bool {
	isRoute := m.Header.Type == unix.RTM_NEWROUTE || m.Header.Type == unix.RTM_DELROUTE
	return !isRoute || len(m.Data) >= unix.SizeofRtMsg && m.Data[1] <= 1 // rtm_dst_len
}
