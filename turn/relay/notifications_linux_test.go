package relay

import (
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

func TestOnlyIPv6ChangesSpareIPv4Flows(t *testing.T) {
	notify := func(kind uint16, family byte) syscall.NetlinkMessage {
		return syscall.NetlinkMessage{Header: syscall.NlMsghdr{Type: kind}, Data: []byte{family}}
	}
	route6 := notify(unix.RTM_NEWROUTE, unix.AF_INET6)
	if !concernsOnlyIPv6([]syscall.NetlinkMessage{route6, notify(unix.RTM_DELADDR, unix.AF_INET6)}) {
		t.Error("a change of IPv6 concerns IPv4")
	}
	for title, messages := range map[string][]syscall.NetlinkMessage{
		"lost notifications": nil,
		"an IPv4 route":      {route6, notify(unix.RTM_NEWROUTE, unix.AF_INET)},
		"a link":             {notify(unix.RTM_NEWLINK, unix.AF_INET6)},
	} {
		if concernsOnlyIPv6(messages) {
			t.Errorf("%s would leave IPv4 flows as they are", title)
		}
	}
}
