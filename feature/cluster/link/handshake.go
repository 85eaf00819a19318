package link

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/pki"
)

// Reason is the first byte of a verdict. The values are the same in every protocol version.
type Reason byte

// The reasons for which a node refuses a link.
const (
	accepted Reason = iota
	BadCertificate
	Removed
	BadVersion
	UnknownProtocol
)

// Refusal is the error of a dial that an authenticated node refused.
type Refusal struct {
	Reason  Reason
	Message string
}

func (r *Refusal) Error() string { return "refused: " + r.Message }

// writeVerdict sends the reason, the length of the message in one byte, and the message.
func writeVerdict(w io.Writer, r Refusal) error {
	message := r.Message[:min(len(r.Message), 255)]
	_, err := w.Write(append([]byte{byte(r.Reason), byte(len(message))}, message...))
	return err
}

func readVerdict(r io.Reader) error {
	var header [2]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return err
	}
	message := make([]byte, header[1])
	if _, err := io.ReadFull(r, message); err != nil {
		return err
	}
	if Reason(header[0]) != accepted {
		return &Refusal{Reason: Reason(header[0]), Message: string(message)}
	}
	return nil
}

func formatALPN(version int, protocol string) string {
	return "sotto/" + strconv.Itoa(version) + "/" + protocol
}

func parseALPN(id string) (version int, protocol string, ok bool) {
	rest, ok := strings.CutPrefix(id, "sotto/")
	number, protocol, _ := strings.Cut(rest, "/")
	version, err := strconv.Atoi(number)
	return version, protocol, ok && err == nil && version > 0 && protocol != ""
}

func speaksVersion(own, version int) bool { return version == own || version == own-1 }

// selectALPN returns the first offer with a version that this node speaks. Failing that it returns
// the first well-formed offer, so that the handshake completes and the verdict can explain.
func selectALPN(own int, offers []string) (id string) {
	for _, offer := range offers {
		version, _, ok := parseALPN(offer)
		if ok && speaksVersion(own, version) {
			return offer
		}
		if ok && id == "" {
			id = offer
		}
	}
	return id
}

// dialLink connects, authenticates the server with verify, and reads its verdict.
func dialLink(ctx context.Context, addr, protocol string, version int, cert *tls.Certificate, verify func(tls.ConnectionState) (pki.Peer, error)) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	tcp, err := (&net.Dialer{KeepAliveConfig: keepAlive}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	offers := []string{formatALPN(version, protocol)}
	if version > 1 {
		offers = append(offers, formatALPN(version-1, protocol))
	}
	var peer pki.Peer
	conn := tls.Client(tcp, &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: offers,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return cert, nil },
		InsecureSkipVerify:   true, // VerifyConnection checks the cluster CA and the node name instead of a host name
		VerifyConnection: func(state tls.ConnectionState) (err error) {
			peer, err = verify(state)
			return err
		},
	})
	stop := context.AfterFunc(ctx, func() { tcp.SetDeadline(time.Unix(1, 0)) })
	if err = conn.Handshake(); err == nil {
		err = readVerdict(conn)
	}
	if !stop() {
		err = fmt.Errorf("handshake: %w", ctx.Err())
	}
	if err != nil {
		tcp.Close()
		return nil, err
	}
	version, _, _ = parseALPN(conn.ConnectionState().NegotiatedProtocol)
	return &Conn{Conn: conn, peer: peer, version: version}, nil
}
