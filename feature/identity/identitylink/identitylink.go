// Package identitylink connects the appliance to an identity service: it relays clients to the
// service, follows its signing keys, revocations and policies, and authenticates its users. It holds
// no password, no KMS token and no signing key. Start with [Open].
package identitylink

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/identity/managedconfig"
	"github.com/sotto-edge/sotto/feature/identity/samlpost"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
	"github.com/sotto-edge/sotto/signaling/auth"
)

// PeerRootsPath is where Link.Peers finds the ServeLocalTrustRoots of another node.
const PeerRootsPath = "/roots"

// Link is the appliance's connection to an identity service.
type Link struct {
	Domain   string
	Relay    *relay.Relay
	Follower *issuer.Follower // the caller runs it
	Accounts *auth.Accounts
	Admin    http.Handler // nil: the service is remote and not administered through the appliance
	SCIM     http.Handler
	Dial     relay.Dial   // nil: the service is remote
	Feed     *http.Client // of the follower

	// The caller may set these before it serves.
	Child   *run.Child        // nil: the service is not a child of the appliance
	Peers   http.RoundTripper // to the identity services of other nodes; nil: none
	Replays dpop.Cluster      // of the cluster; nil on a single node

	roots        func() ([][]byte, error) // trust roots of the service
	sealed       *client.Sealed           // nil: the service is local
	own          *member.LocalService     // nil outside a cluster
	hasRegion    bool
	signOutHooks []func(device string)
	accountHooks []func(user string)
}

// Open returns the link to the configured identity service, or nil if there is none. dir is the
// appliance's data directory.
func Open(cfg config.Config, dir string, log *slog.Logger) (*Link, error) {
	idCfg := cfg.Identity
	if idCfg.Domain == "" {
		return nil, nil
	}
	authorized, err := servicelink.LoadAuthorizer("identity.relay_token_file", idCfg.RelayTokenFile, idCfg.Domain)
	if err != nil {
		return nil, err
	}
	socketDir := cmp.Or(idCfg.Folder, datadir.IdentitySockets(datadir.Identity(dir)))
	l := &Link{
		Domain: idCfg.Domain, hasRegion: cfg.Cluster.Region != "", roots: func() ([][]byte, error) {
			return certfile.LoadUntrusted(known.CertificateFile(datadir.Published(dir, "identity")))
		},
		Relay: relay.New(relay.Config{Service: "identity", Authorized: authorized, Log: log}),
	}
	if idCfg.RootsFile != "" {
		l.roots = func() ([][]byte, error) { return certfile.Load(idCfg.RootsFile) }
	}
	follow := issuer.Config{URL: "http://identity", Keep: filepath.Join(dir, "identity-issuer"), Log: log}
	if idCfg.RelayTokenFile == "" {
		l.Dial = door.Dial(filepath.Join(socketDir, datadir.IdentityRelaySocket))
		l.Relay.Beside(idCfg.Domain, l.Dial)
		transport := unixsock.Transport(filepath.Join(socketDir, datadir.IdentitySocket))
		follow.Client, l.Admin = &http.Client{Transport: transport}, servicelink.NewAdminProxy("identity", transport)
		l.SCIM = newSCIMProxy(transport)
	} else {
		roots, err := certfile.LoadPool(idCfg.RootsFile)
		if err != nil {
			return nil, fmt.Errorf("identity.roots_file: %w", err)
		}
		l.sealed = &client.Sealed{Domain: idCfg.Domain, Roots: roots, Dial: func(ctx context.Context) (link.Conn, error) { return l.Relay.Reach(ctx, idCfg.Domain) }}
		relayToken, err := textfile.ReadToken(idCfg.RelayTokenFile)
		if err != nil {
			return nil, fmt.Errorf("identity.relay_token_file: %w", err)
		}
		follow.Client, l.SCIM = &http.Client{Transport: statusTransport{l.sealed, relayToken}}, newSCIMProxy(nil)
	}
	follow.SignedOut = func(_, device string) {
		for _, hook := range l.signOutHooks {
			hook(device)
		}
	}
	follow.AccountChanged = func(user string) {
		for _, hook := range l.accountHooks {
			hook(user)
		}
	}
	l.Feed, l.Follower = follow.Client, issuer.Follow(follow)
	l.Accounts = auth.New(idCfg.Domain, cfg.Server.URL, l.Follower, log)
	return l, nil
}

// statusTransport authenticates the requests for account status and revocations to a remote
// identity service.
type statusTransport struct {
	next       http.RoundTripper
	relayToken string
}

// RoundTrip implements http.RoundTripper.
func (t statusTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasPrefix(r.URL.Path, issuer.StatusPath) || r.URL.Path == issuer.NewsPath {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+t.relayToken)
	}
	return t.next.RoundTrip(r)
}

// OnSignOut adds a function that is called when a device has signed out. Call it before the follower
// runs. The function must not block.
func (l *Link) OnSignOut(hook func(device string)) { l.signOutHooks = append(l.signOutHooks, hook) }

// OnAccountChange is OnSignOut for a change of an account's name, roles or state.
func (l *Link) OnAccountChange(hook func(user string)) { l.accountHooks = append(l.accountHooks, hook) }

// CheckSigningKeys returns an error until the appliance can verify the service's tokens and documents.
func (l *Link) CheckSigningKeys() error {
	if policies, _ := l.Follower.WatchPolicies(); policies == nil {
		return errors.New("the appliance has not received its signing keys yet")
	}
	return nil
}

// firstStartTimeout is how long a client waits for a child service to create its certificate.
const firstStartTimeout = 5 * time.Second

// awaitRoots returns the trust roots of the identity service, waiting for its first start if needed.
func (l *Link) awaitRoots(ctx context.Context) ([][]byte, error) {
	if l.Child == nil {
		return l.roots()
	}
	ctx, cancel := context.WithTimeout(ctx, firstStartTimeout)
	defer cancel()
	for {
		changed := l.Child.Changed()
		if supervisor.IsWaiting(l.Child.State().Why) { // any certificate here is not the cluster's
			return nil, fs.ErrNotExist
		}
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

// serveTrustRoots answers a client's first request: the service's domain and trust roots.
func (l *Link) serveTrustRoots(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Access-Control-Allow-Origin", "*") // public data, which the SDK reads from other origins
	roots, err := l.awaitRoots(r.Context())
	if err != nil && l.Peers != nil {
		if peerRoots, peerErr := l.fetchPeerRoots(r.Context()); peerErr == nil {
			roots, err = peerRoots, nil
		}
	}
	l.writeTrustRoots(w, roots, err)
}

// ServeLocalTrustRoots answers another node.
func (l *Link) ServeLocalTrustRoots(w http.ResponseWriter, r *http.Request) {
	roots, err := l.awaitRoots(r.Context())
	l.writeTrustRoots(w, roots, err)
}

// trustRoots is the response of GET /api/v1/identity.
type trustRoots struct {
	Domain string   `json:"domain"`
	Roots  [][]byte `json:"roots"`
}

func (l *Link) fetchPeerRoots(ctx context.Context) ([][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, firstStartTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://node"+PeerRootsPath, nil)
	if err != nil {
		return nil, err
	}
	response, err := l.Peers.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var document trustRoots
	err = json.NewDecoder(io.LimitReader(response.Body, 1<<20)).Decode(&document)
	return document.Roots, err
}

func (l *Link) writeTrustRoots(w http.ResponseWriter, roots [][]byte, err error) {
	if err != nil {
		status, detail := http.StatusInternalServerError, "the certificate of the identity service cannot be read"
		if errors.Is(err, fs.ErrNotExist) {
			status, detail = http.StatusServiceUnavailable, "the identity service has not started yet"
		}
		problem.New(status, detail, "try again in a moment").Write(w)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(trustRoots{l.Domain, roots}) // the client may have disconnected
}

// Mount registers the routes for clients.
func (l *Link) Mount(mux *http.ServeMux) {
	mux.Handle("POST "+samlpost.Path, samlpost.Handler())
	mux.Handle("GET /api/v1/identity", httpapi.Guard(l.serveTrustRoots))
	mux.Handle("GET /api/v1/site", httpapi.Guard(l.serveSiteStatus))
	mux.Handle("GET "+managedconfig.Path, httpapi.Guard(managedconfig.ServeDocument, "token"))
	mux.Handle(l.Relay.Pattern(), l.Relay)
}

// Close closes the connections. The follower must have stopped.
func (l *Link) Close() error {
	var err error
	if l.sealed != nil {
		err = l.sealed.Close()
	}
	l.Relay.Close()
	return err
}
