package main

import (
	"net"
	"runtime"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestConfigureNetwork(t *testing.T) {
	runtime.LockOSThread() // never unlocked, so the thread and its namespace end with the test
	suite.RequireKernel(t, "network namespaces", unix.Unshare(unix.CLONE_NEWNET))
	must.Succeed(t, configureNetwork())

	var addresses []string
	for _, link := range must.Get(net.Interfaces())(t) {
		if link.Flags&net.FlagUp == 0 {
			continue
		}
		for _, address := range must.Get(link.Addrs())(t) {
			addresses = append(addresses, link.Name+" "+address.String())
		}
	}
	addresses = slices.DeleteFunc(addresses, func(a string) bool { return a == "lo ::1/128" })
	if want := []string{"lo 127.0.0.1/8", "sotto0 198.18.0.1/24"}; !slices.Equal(addresses, want) {
		t.Errorf("addresses: %q, want %q", addresses, want)
	}
	conn := must.Get(net.Dial("udp", "198.19.0.1:9"))(t) // needs the default route, and sends nothing
	must.Succeed(t, conn.Close())
}
