package hostsetup

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

const dnsTimeout = 10 * time.Second

// CheckDNS resolves the public name. If that shows a NAT, it makes the name the address for media.
func (s Server) CheckDNS(ctx context.Context, file *File) error {
	u, err := ParseHost(s.Config.Server.URL)
	if err != nil {
		return err
	}
	local, err := hostaddr.ListAssigned()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, dnsTimeout)
	defer cancel()
	host := u.Hostname()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return fmt.Errorf("%w\nCreate these DNS records, or pass --no-dns-check:\n%s", err, formatRecords(host, local))
	}
	if routable, err := hostaddr.LookUpHost(ctx, host); err == nil { // /etc/hosts may hide them
		found = routable
	}
	finding, isForwarded := assessAddresses(found, local)
	Report(s.Out, "DNS", "%s %s", host, finding)
	if isForwarded && len(s.Config.Media.PublicAddresses) == 0 {
		file.AddItem("media.public_addresses", host)
	}
	return nil
}

// assessAddresses describes the addresses of the public name, and reports whether one is not local.
func assessAddresses(found []netip.Addr, local []netip.Prefix) (finding string, isForwarded bool) {
	var own, other []string
	for _, a := range found {
		switch a = a.Unmap(); {
		case a.IsLoopback():
		case hostaddr.Contains(local, a):
			own = append(own, a.String())
		default:
			other = append(other, a.String())
		}
	}
	switch {
	case other != nil:
		return "is " + strings.Join(other, ", ") + ", which is not on this machine; Sotto assumes that a NAT forwards the ports", true
	case own != nil:
		return "is " + strings.Join(own, ", ") + ", this machine", false
	}
	return "is a loopback address here, so its public records were not checked; behind a NAT, set media.public_addresses", false
}

// formatRecords returns zone file lines for the machine's public addresses.
func formatRecords(host string, local []netip.Prefix) string {
	ipv4, ipv6 := "<public address of this machine>", ""
	for _, prefix := range slices.Backward(local) {
		switch a := prefix.Addr(); {
		case !a.IsGlobalUnicast() || a.IsPrivate():
		case a.Is4():
			ipv4 = a.String()
		default:
			ipv6 = fmt.Sprintf("\n  %s. AAAA %s", host, a)
		}
	}
	return fmt.Sprintf("  %s. A %s%s", host, ipv4, ipv6)
}
