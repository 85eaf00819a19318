package pgconfig

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// BuiltinHostsFile has the addresses of the built-in database's servers, one on each line.
const BuiltinHostsFile = "/var/lib/sotto-database/hosts"

// BuiltinObserverFile is the certificate and the key with which the appliance reads Patroni's state.
const BuiltinObserverFile = "/etc/sotto-database/observer.pem"

// BuiltinNames are the hosts in the URLs of the built-in database. Each stands for one line of
// BuiltinHostsFile, so that replacing a server changes no URL and needs no restart. DNS does not
// resolve the domain alt (RFC 9476).
var BuiltinNames = [...]string{"db1.sotto.alt", "db2.sotto.alt", "db3.sotto.alt"}

// ReadBuiltinHosts returns the addresses in a file such as BuiltinHostsFile. The appliance writes that
// file, so the error never quotes it.
func ReadBuiltinHosts(file string) ([]netip.Addr, error) {
	text, err := atomicfile.Read(file, 1024)
	if err != nil {
		return nil, err
	}
	hosts, ok := parseBuiltinHosts(text)
	if !ok {
		return nil, fmt.Errorf("%s: want at most %d IP addresses", file, len(BuiltinNames))
	}
	return hosts, nil
}

func parseBuiltinHosts(text []byte) (hosts []netip.Addr, ok bool) {
	for field := range bytes.FieldsSeq(text) {
		addr, err := netip.ParseAddr(string(field))
		if err != nil || addr.Zone() != "" || len(hosts) == len(BuiltinNames) {
			return nil, false
		}
		hosts = append(hosts, addr)
	}
	return hosts, true
}

// lookUpHost resolves one of BuiltinNames with a hosts file, and any other name with DNS.
func lookUpHost(ctx context.Context, hostsFile, name string) ([]string, error) {
	index := slices.Index(BuiltinNames[:], name)
	if index < 0 {
		// A shared resolver would make a connection wait for the lookup of one that began during an outage.
		return new(net.Resolver).LookupHost(ctx, name)
	}
	hosts, err := ReadBuiltinHosts(hostsFile)
	if err != nil {
		return nil, &net.DNSError{Err: err.Error(), Name: name}
	}
	if index >= len(hosts) {
		return nil, &net.DNSError{Err: "no node runs this server yet", Name: name, IsNotFound: true}
	}
	return []string{hosts[index].String()}, nil
}
