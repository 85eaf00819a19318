package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"time"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/atomicfile"
	"github.com/sotto-edge/sotto/internal/issuer"
	"github.com/sotto-edge/sotto/internal/run"
	"github.com/sotto-edge/sotto/internal/unixsock"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
	"github.com/sotto-edge/sotto/signaling"
)

// identityLine is what the appliance has to do with an identity service: it carries clients to it, follows what it publishes, and
// believes whom it vouches for. It holds no password, no token that opens a key, and nothing that signs one.
type identityLine struct {
	domain   string
	roots    func() ([][]byte, error) // who certifies it
	relay    *relay.Relay
	follower *issuer.Follower
	accounts *accounts
	admin    http.Handler // nil: its administrators do not come through the appliance
	sealed   *client.Sealed
	service  *run.Child // nil: somebody else runs it
}

// newIdentityLine returns the line to the identity service of the configuration; nil if there is none.
func newIdentityLine(cfg config.Config, dir string, tokens *signaling.Tokens, log *slog.Logger) (*identityLine, error) {
	own := cfg.Identity
	if own.Domain == "" {
		return nil, nil
	}
	authorized, err := dialIn("identity.relay_token_file", own.RelayTokenFile, own.Domain)
	if err != nil {
		return nil, err
	}
	folder := identityFolder(own, dir)
	l := &identityLine{
		domain: own.Domain, roots: func() ([][]byte, error) { return ofService(identityDir(dir)) },
		relay: relay.New(relay.Config{Service: "identity", Authorized: authorized, Log: log}),
	}
	if own.RootsFile != "" {
		l.roots = func() ([][]byte, error) { return certificates(own.RootsFile) }
	}
	follow := issuer.Config{URL: "http://identity", Keep: filepath.Join(dir, "identity-issuer"), Log: log}
	if own.RelayTokenFile == "" {
		l.relay.Beside(own.Domain, door.Dial(filepath.Join(folder, sealedSocket)))
		way := overUnix(filepath.Join(folder, identitySocket))
		follow.Client, l.admin = &http.Client{Transport: way}, passOn("identity", way)
	} else {
		roots, err := loadRoots(own.RootsFile)
		if err != nil {
			return nil, fmt.Errorf("identity.roots_file: %w", err)
		}
		l.sealed = &client.Sealed{Domain: own.Domain, Roots: roots, Dial: func(ctx context.Context) (link.Conn, error) { return l.relay.Reach(ctx, own.Domain) }}
		follow.Client = &http.Client{Transport: l.sealed}
	}
	l.follower = issuer.Follow(follow)
	l.accounts = newAccounts(tokens, own.Domain, cfg.Server.URL, l.follower, log)
	return l, nil
}

// identityFolder is where the sockets of the identity service are.
func identityFolder(cfg config.Identity, data string) string {
	return cmp.Or(cfg.Folder, identityDoor(identityDir(data)))
}

// identityIsOurs says whether the appliance runs the identity service itself.
func identityIsOurs(cfg config.Identity) bool {
	return cfg.Domain != "" && cfg.Folder == "" && cfg.RelayTokenFile == ""
}

// identityService is the identity service as a child.
func identityService(cfg config.Config, data string) service {
	dir := identityDir(data)
	args := []string{"identity", "serve", "--data=" + dir, "--domain=" + cfg.Identity.Domain}
	if roots := cmp.Or(cfg.KMS.RootsFile, kmsCertificate(data)); cfg.KMS.Domain != "" {
		args = append(args, "--kms-roots="+roots)
	}
	return service{
		name: "identity", user: 60902, args: args, folders: []string{dir, identityDoor(dir)}, ops: filepath.Join(dir, operatorSocket), tells: true,
	}
}

// kmsCertificate is a copy of the certificate of the key service that the appliance runs: the identity service, which tells clients
// whom to trust, may not enter the other's folder.
func kmsCertificate(data string) string { return filepath.Join(data, "kms-certificate.pem") }

// handingOn returns what copies the certificate of a service, which makes it when it first starts, and copies it again when it has changed.
func handingOn(dir, to string, by *run.Child, log *slog.Logger) func(context.Context) error {
	return func(ctx context.Context) error {
		again := time.NewTicker(time.Minute)
		defer again.Stop()
		for {
			changed := by.Changed()
			if err := copyCertificate(dir, to); err != nil && !errors.Is(err, fs.ErrNotExist) {
				log.Error("certificate not handed on", "process", by.State().Name, "err", err) // meetings have no need of it
			}
			select {
			case <-changed:
			case <-again.C:
			case <-ctx.Done():
				return nil
			}
		}
	}
}

// copyCertificate makes a file that everybody may read of the certificate of a service, and of nothing else that is there, unless it is so.
func copyCertificate(dir, to string) error {
	chain, err := ofService(dir)
	if err != nil {
		return err
	}
	var text []byte
	for _, der := range chain {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	if had, err := os.ReadFile(to); err == nil && bytes.Equal(had, text) {
		return nil
	}
	return atomicfile.Put(to, text, 0o644)
}

// overUnix returns a transport to a service behind a Unix socket, whatever the host in its URLs.
func overUnix(path string) *http.Transport {
	return &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return unixsock.Dial(ctx, path)
	}}
}

// passOn hands requests of the admin interface to a service of the customer's side as they are. What is in them is for it to judge; the
// token of the appliance's own administrator stays here.
func passOn(service string, way http.RoundTripper) http.Handler {
	return &httputil.ReverseProxy{
		Transport: way,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: service})
			if r.Out.Header.Get("DPoP") == "" {
				r.Out.Header.Del("Authorization")
			}
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			problem.New(http.StatusServiceUnavailable, "the "+service+" service does not answer", "`sotto doctor` says more").Write(w)
		},
	}
}

// firstStart is how long a client waits for a service that starts beside the appliance for the first time.
const firstStart = 5 * time.Second

// certified returns who certifies the identity service: a file that it makes when it first starts.
func (l *identityLine) certified(ctx context.Context) ([][]byte, error) {
	if l.service == nil {
		return l.roots()
	}
	ctx, cancel := context.WithTimeout(ctx, firstStart)
	defer cancel()
	for {
		changed := l.service.Changed()
		roots, err := l.roots()
		if !errors.Is(err, fs.ErrNotExist) || ctx.Err() != nil {
			return roots, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// about answers clients that want to know whom to trust: the first thing that they ask.
func (l *identityLine) about(w http.ResponseWriter, r *http.Request) {
	roots, err := l.certified(r.Context())
	if err != nil {
		status, detail := http.StatusInternalServerError, "the certificate of the identity service cannot be read"
		if errors.Is(err, fs.ErrNotExist) {
			status, detail = http.StatusServiceUnavailable, "the identity service has not started yet"
		}
		problem.New(status, detail, "try again in a moment").Write(w)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(struct { // a client that went away is none of ours
		Domain string   `json:"domain"`
		Roots  [][]byte `json:"roots"`
	}{l.domain, roots})
}

// mount opens the paths of clients.
func (l *identityLine) mount(mux *http.ServeMux) {
	mux.HandleFunc("GET /api/v1/identity", l.about)
	mux.Handle(l.relay.Pattern(), l.relay)
}

// close ends the connections. What follows has ended.
func (l *identityLine) close() error {
	var err error
	if l.sealed != nil {
		err = l.sealed.Close()
	}
	l.relay.Close()
	return err
}
