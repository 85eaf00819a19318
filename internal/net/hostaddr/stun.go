package hostaddr

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

const (
	defaultSTUNPort = 3478                   // RFC 8489 §8.1
	initialRTO      = 500 * time.Millisecond // RFC 8489 §6.2.1
)

// ParseSTUNEntry returns the host and port of the server if an entry of media.public_addresses is a
// STUN URI (RFC 7064 §3.1). An entry such as "stun:443" is a host with a port instead.
func ParseSTUNEntry(entry string) (server string, ok bool) {
	rest, ok := strings.CutPrefix(entry, "stun:")
	if _, port := SplitEntry(entry); !ok || port != 0 {
		return "", false
	}
	host, port := SplitEntry(rest)
	return net.JoinHostPort(host, strconv.Itoa(int(cmp.Or(port, defaultSTUNPort)))), true
}

// QuerySTUN returns this machine's IPv4 address as a STUN server sees it.
func QuerySTUN(ctx context.Context, server string) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "udp4", server)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	var tx stun.TxID
	rand.Read(tx[:])
	builder := stun.Append(nil, stun.BindingRequest, tx)
	request := builder.End(nil, true)
	for rto := initialRTO; ; rto *= 2 {
		_ = conn.SetReadDeadline(time.Now().Add(rto)) // fails only if the write will
		var addr netip.Addr
		if _, err = conn.Write(request); err == nil {
			addr, err = readMappedAddress(conn, tx)
		}
		switch {
		case err == nil:
			return []netip.Addr{addr}, nil
		case ctx.Err() != nil:
			return nil, errors.New("the STUN server does not answer")
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return nil, err
		}
	}
}

// readMappedAddress waits for the response of a transaction, and ignores other datagrams.
func readMappedAddress(conn net.Conn, tx stun.TxID) (netip.Addr, error) {
	for buf := make([]byte, 1500); ; {
		n, err := conn.Read(buf)
		if err != nil {
			return netip.Addr{}, err
		}
		var response stun.Message
		if response.Parse(buf[:n]) != nil || response.Tx != tx {
			continue
		}
		if code, failed := response.ErrorCode(); failed {
			return netip.Addr{}, fmt.Errorf("the STUN server answers with error %d", code)
		}
		mapped, _ := response.XORMappedAddress()
		if addr := mapped.Addr(); response.Type == stun.BindingSuccess && addr.Is4() && addr.IsGlobalUnicast() {
			return addr, nil
		}
		return netip.Addr{}, errors.New("the STUN server names no address that other machines can reach")
	}
}

// AwaitsSTUN reports whether STUN servers are configured, and none has named an address yet.
func (p *Public) AwaitsSTUN() (waiting bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, host := range p.hosts {
		if host.isSTUN && len(host.addrs) > 0 {
			return false
		}
		waiting = waiting || host.isSTUN
	}
	return waiting
}
