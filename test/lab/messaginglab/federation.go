//go:build linux

package messaginglab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/test/lab"
)

// StartOrganization is Start for an installation with a domain, in which its users have their addresses.
func StartOrganization(t lab.T, domain string) *Lab {
	t.Helper()
	return StartOrganizationWith(t, "", domain)
}

// StartOrganizationWith is StartOrganization with another binary.
func StartOrganizationWith(t lab.T, binary, domain string) *Lab {
	t.Helper()
	return start(t, binary, domain, fmt.Sprintf("[identity]\ndomain = %q\n[kms]\ndomain = %[1]q\n", domain))
}

// Email returns the address of the account with a name at this installation.
func (l *Lab) Email(name string) string {
	if l.Domain == "" {
		return Email(name)
	}
	return strings.ToLower(name) + "@" + l.Domain
}

// Federate makes installations from StartOrganization each other's peers, as docs/administer/federation.md
// describes, and restarts them. Their contact policies still block each other.
func Federate(ctx context.Context, labs ...*Lab) error {
	for i, l := range labs {
		if err := errors.Join(l.Stop(), l.TrustPeers(slices.Concat(labs[:i], labs[i+1:])...)); err != nil {
			return err
		}
		if err := l.Restart(ctx); err != nil {
			return err
		}
	}
	return nil
}

// TrustPeers configures other installations as the peers, with their present certificates. It takes
// effect at the next start.
func (l *Lab) TrustPeers(others ...*Lab) error {
	var (
		roots []byte
		peers []string
	)
	for _, other := range others {
		for _, file := range []string{"kms/certificate.pem", "identity/certificate.pem", "tls/cert.pem"} {
			text, err := os.ReadFile(filepath.Join(other.DataDir, file))
			if err != nil {
				return err
			}
			roots = append(roots, text...)
		}
		peers = append(peers, fmt.Sprintf("%q", other.Domain+"="+strings.Replace(other.URL, "https", "wss", 1)))
	}
	rootsFile := filepath.Join(l.lab.Dir, "peers.pem")
	toml := fmt.Sprintf("kms = {peers = [%s], peer_roots_file = %q}\nmessaging.federation = true", strings.Join(peers, ", "), rootsFile)
	return errors.Join(os.WriteFile(rootsFile, roots, 0o644), l.Configure(toml))
}
