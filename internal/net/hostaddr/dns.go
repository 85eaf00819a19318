package hostaddr

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

const queryTimeout = time.Second

// resolverFiles begin with the upstream servers of systemd-resolved, whose stub answers from /etc/hosts too.
var resolverFiles = []string{"/run/systemd/resolve/resolv.conf", "/etc/resolv.conf"}

// queryNameServers returns the addresses that DNS has for a name. Package net cannot skip /etc/hosts.
func queryNameServers(ctx context.Context, name string) []netip.Addr {
	for _, file := range resolverFiles {
		text, _ := os.ReadFile(file) // either may be absent
		for _, server := range parseNameServers(string(text)) {
			if v4, err := queryRecords(ctx, server, name, dnsmessage.TypeA); err == nil {
				v6, _ := queryRecords(ctx, server, name, dnsmessage.TypeAAAA) // IPv4 alone is usable
				return append(v4, v6...)
			}
		}
	}
	return nil
}

// parseNameServers reads resolv.conf(5).
func parseNameServers(text string) (servers []netip.AddrPort) {
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == "nameserver" {
			if addr, err := netip.ParseAddr(fields[1]); err == nil {
				servers = append(servers, netip.AddrPortFrom(addr, 53))
			}
		}
	}
	return servers
}

func queryRecords(ctx context.Context, server netip.AddrPort, name string, kind dnsmessage.Type) ([]netip.Addr, error) {
	absolute, err := dnsmessage.NewName(strings.TrimSuffix(name, ".") + ".")
	if err != nil {
		return nil, err
	}
	query := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: uint16(rand.Uint32()), RecursionDesired: true},
		Questions: []dnsmessage.Question{{Name: absolute, Type: kind, Class: dnsmessage.ClassINET}},
	}
	packet, err := query.Pack()
	if err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, "udp", server.String())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if _, err := conn.Write(packet); errors.Join(err, conn.SetDeadline(time.Now().Add(queryTimeout))) != nil {
		return nil, errors.New("cannot send the DNS query")
	}
	response := make([]byte, 1500)
	n, err := conn.Read(response)
	if err != nil {
		return nil, err
	}
	return parseAnswers(response[:n], query)
}

// parseAnswers returns the addresses in the response to a query (RFC 1035 §4.1).
func parseAnswers(packet []byte, query dnsmessage.Message) (addrs []netip.Addr, _ error) {
	var m dnsmessage.Message
	if err := m.Unpack(packet); err != nil {
		return nil, err
	}
	if !m.Response || m.ID != query.ID || len(m.Questions) != 1 || m.Questions[0] != query.Questions[0] ||
		m.RCode != dnsmessage.RCodeSuccess && m.RCode != dnsmessage.RCodeNameError {
		return nil, errors.New("the DNS response does not answer the query")
	}
	for _, answer := range m.Answers {
		switch record := answer.Body.(type) {
		case *dnsmessage.AResource:
			addrs = append(addrs, netip.AddrFrom4(record.A))
		case *dnsmessage.AAAAResource:
			addrs = append(addrs, netip.AddrFrom16(record.AAAA))
		}
	}
	return addrs, nil
}
