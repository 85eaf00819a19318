// Package proxyproto accepts the PROXY protocol, versions 1 and 2, with which a TCP proxy passes on
// the address of its client.
//
// Wrap a listener with [NewListener]. The package guarantees that:
//   - a header is read only from trusted networks, and is required from them;
//   - no byte after the header is consumed;
//   - a slow or silent proxy connection does not delay other connections.
package proxyproto

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strconv"
	"strings"
)

// ErrHeader is the error for a connection that does not begin with a valid header.
var ErrHeader = errors.New("invalid PROXY protocol header")

const (
	signatureV1 = "PROXY "
	signatureV2 = "\r\n\r\n\x00\r\nQUIT\n"
	maxLengthV1 = 107 // including CRLF
)

// ReadHeader reads one header and returns the client's address. The address is invalid if the
// header names no TCP client, as in a proxy's health check.
func ReadHeader(r io.Reader) (netip.AddrPort, error) {
	start := make([]byte, len(signatureV2), maxLengthV1) // the shortest header has 15 bytes
	if _, err := io.ReadFull(r, start); err != nil {
		return netip.AddrPort{}, err
	}
	switch {
	case string(start) == signatureV2:
		return readV2(r)
	case bytes.HasPrefix(start, []byte(signatureV1)):
		return readV1(r, start)
	}
	return netip.AddrPort{}, fmt.Errorf("%w: no signature", ErrHeader)
}

// readV1 reads the rest of a line such as "PROXY TCP4 source destination port port".
func readV1(r io.Reader, line []byte) (netip.AddrPort, error) {
	for !bytes.HasSuffix(line, []byte("\r\n")) {
		if len(line) == maxLengthV1 {
			return netip.AddrPort{}, fmt.Errorf("%w: longer than %d bytes", ErrHeader, maxLengthV1)
		}
		line = append(line, 0)
		if _, err := io.ReadFull(r, line[len(line)-1:]); err != nil {
			return netip.AddrPort{}, err
		}
	}
	fields := strings.Split(string(line[len(signatureV1):len(line)-2]), " ")
	if fields[0] == "UNKNOWN" {
		return netip.AddrPort{}, nil
	}
	if len(fields) != 5 || fields[0] != "TCP4" && fields[0] != "TCP6" {
		return netip.AddrPort{}, fmt.Errorf("%w: want TCP4 or TCP6, two addresses and two ports", ErrHeader)
	}
	var ends [2]netip.AddrPort
	for i := range ends {
		addr, addrErr := netip.ParseAddr(fields[1+i])
		port, portErr := strconv.ParseUint(fields[3+i], 10, 16)
		if addrErr != nil || portErr != nil || addr.Zone() != "" || addr.Is4() != (fields[0] == "TCP4") {
			return netip.AddrPort{}, fmt.Errorf("%w: invalid address or port", ErrHeader)
		}
		ends[i] = netip.AddrPortFrom(addr.Unmap(), uint16(port))
	}
	return ends[0], nil
}

// The version-and-command and family-and-transport bytes of version 2.
const (
	commandLocal = 0x20
	commandProxy = 0x21
	tcpOverIPv4  = 0x11
	tcpOverIPv6  = 0x21
)

// readV2 reads what follows the signature, and skips the TLVs after the addresses.
func readV2(r io.Reader) (netip.AddrPort, error) {
	var fixed [4]byte
	if _, err := io.ReadFull(r, fixed[:]); err != nil {
		return netip.AddrPort{}, err
	}
	command, protocol, length := fixed[0], fixed[1], int(binary.BigEndian.Uint16(fixed[2:]))
	size := 0 // of one address
	switch {
	case command == commandLocal:
	case command != commandProxy || protocol>>4 > 3 || protocol&0x0F > 2:
		return netip.AddrPort{}, fmt.Errorf("%w: unknown version, command or protocol", ErrHeader)
	case protocol == tcpOverIPv4:
		size = 4
	case protocol == tcpOverIPv6:
		size = 16
	}
	var client netip.AddrPort
	if size > 0 {
		block := make([]byte, 2*size+4)
		if length -= len(block); length < 0 {
			return netip.AddrPort{}, fmt.Errorf("%w: too short for its addresses", ErrHeader)
		}
		if _, err := io.ReadFull(r, block); err != nil {
			return netip.AddrPort{}, err
		}
		addr, _ := netip.AddrFromSlice(block[:size])
		client = netip.AddrPortFrom(addr.Unmap(), binary.BigEndian.Uint16(block[2*size:]))
	}
	if _, err := io.CopyN(io.Discard, r, int64(length)); err != nil {
		return netip.AddrPort{}, err
	}
	return client, nil
}
