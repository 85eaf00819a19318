package hostaddr

import (
	"net/netip"
	"os"
	"strings"
)

// VirtualFile holds the address that keepalived moves between the nodes of a cluster. It is no
// configuration key, because the services, which cannot read the configuration, must avoid it too.
const VirtualFile = "/etc/sotto-keepalived/address"

// ReadVirtual returns the cluster's virtual address, or the zero value. Another machine can take that
// address at any time, so it must never be an ICE candidate, a relay address or a cluster address.
func ReadVirtual() netip.Addr {
	text, _ := os.ReadFile(VirtualFile) // most machines have none
	addr, _ := netip.ParseAddr(strings.TrimSpace(string(text)))
	return addr
}
