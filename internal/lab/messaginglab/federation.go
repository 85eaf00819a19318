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

	"github.com/sotto-edge/sotto/internal/lab"
)

// StartOrganization is Start for an installation with a domain, in which its users have their addresses.
func StartOrganization(t lab.T, domain string) *Lab {
	t.Helper()
	return start(t, domain, fmt.Sprintf("[identity]\ndomain = %q\n[kms]\ndomain = %[1]q\n", domain))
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
	var (
		roots []byte
		peers []string
	)
	for _, l := range labs {
		for _, file := range []string{"kms/certificate.pem", "identity/certificate.pem", "tls/cert.pem"} {
			text, err := os.ReadFile(filepath.Join(l.DataDir, file))
			if err != nil {
				return err
			}
			roots = append(roots, text...)
		}
		peers = append(peers, fmt.Sprintf("%q", l.Domain+"="+strings.Replace(l.URL, "https", "wss", 1)))
	}
	for i, l := range labs {
		rootsFile := filepath.Join(l.lab.Dir, "peers.pem")
		others := slices.Concat(peers[:i], peers[i+1:])
		toml := fmt.Sprintf("kms = {peers = [%s], peer_roots_file = %q}\nmessaging.federation = true", strings.Join(others, ", "), rootsFile)
		if err := errors.Join(l.Stop(), os.WriteFile(rootsFile, roots, 0o644), l.Configure(toml)); err != nil {
			return err
		}
		if err := l.Restart(ctx); err != nil {
			return err
		}
	}
	return nil
}
