package probe

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
)

// responseError is the code of an error response.
type responseError int

const errForbidden responseError = 403

var errNoHandshake = errors.New("the port is open but does not answer a TLS handshake; compare it with turn.tls_listen")

var responseCauses = map[responseError]string{
	300: "the relay redirects to another server; test that one",
	401: "the secret or the password is wrong, or the credentials have expired by the relay's clock",
	403: "the relay's policy forbids the request",
	440: "the relay has no address of the default family; set turn.default_address_family",
	442: "the relay does not relay UDP",
	443: "the peer and the relayed address are of different families",
	486: "a quota is used up; see turn.allocations and turn.user_allocations",
	508: "the relay is draining, or cannot open a port; see turn.first_port, turn.last_port and turn.relay_addresses",
}

// Error implements error.
func (code responseError) Error() string {
	return fmt.Sprintf("%s (error %d)", cmp.Or(responseCauses[code], "the relay refused a request"), int(code))
}

func isTimeout(err error) bool {
	var e net.Error
	return errors.As(err, &e) && e.Timeout()
}

func hasNoRoute(err error) bool {
	return errors.Is(err, syscall.ENETUNREACH) || errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EAFNOSUPPORT)
}

// explainError returns the likely cause of a failure.
func explainError(t Target, err error) string {
	port := fmt.Sprintf("%s port %d", strings.ToUpper(t.getNetwork()), t.Port)
	var invalid x509.CertificateInvalidError
	var mismatch x509.HostnameError
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "the certificate is self-signed, lacks its intermediate certificates, or has an unknown issuer, so browsers reject it"
	case errors.As(err, &mismatch):
		names := slices.Clone(mismatch.Certificate.DNSNames)
		for _, address := range mismatch.Certificate.IPAddresses {
			names = append(names, address.String())
		}
		return fmt.Sprintf("the certificate is for %.64q, not for %s", names, t.Host)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "the certificate has expired or is not yet valid: " + invalid.Detail
	case errors.As(err, new(tls.RecordHeaderError)):
		return port + " does not serve TLS"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "nothing listens on " + port + ", or a firewall rejects it"
	case hasNoRoute(err):
		return "this machine has no route to the address"
	case errors.Is(err, syscall.EHOSTUNREACH):
		return "the host is down, or a firewall rejects " + port
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
		return "the server closed the connection: " + port + " serves another protocol than TURN over " + strings.ToUpper(string(t.Transport))
	case isTimeout(err):
		return "no response: a firewall drops " + port + ", a NAT does not forward or hairpin it, or turn.deny_sources has this machine"
	}
	return err.Error()
}
