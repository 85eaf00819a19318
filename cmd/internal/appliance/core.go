package appliance

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"os"
	"strconv"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/feature/cluster/residency"
	"github.com/sotto-edge/sotto/internal/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/feature/operations"
	"github.com/sotto-edge/sotto/internal/hostaddr"
	"github.com/sotto-edge/sotto/internal/httpserver"
	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/internal/tcpmux"
	"github.com/sotto-edge/sotto/internal/token"
	"github.com/sotto-edge/sotto/signaling"
)

// core is the state that all features share.
type core struct {
	log        *slog.Logger
	seed       token.Seed // each purpose derives its own key from this one secret
	tokens     *signaling.Tokens
	ownerToken string // for the banner; empty unless this start generated it
	store      *store.Store
	database   *store.Monitor // of the store
	roomIDs    *id.Rooms
	rooms      *signaling.Rooms
	events     *operations.Events
	pins       *residency.Pins // nil: no identity service
}

// openCore opens the HTTPS port, the secrets, the database and the activity log.
func (a *appliance) openCore(ctx context.Context) (err error) {
	if a.https, err = openHTTPSPort(a.host, a.ingress, a.cluster); err != nil {
		return err
	}
	c := &a.core
	c.log = a.log
	if err := c.loadSecrets(a.dir); err != nil {
		return err
	}
	markers := operations.DatabaseMarkers{Store: a.cfg.Store, DataDir: a.dir}
	database := service.CoreStore(a.dir, a.cfg)
	database.SmallCache, database.Log = true, a.log
	if c.store, err = markers.OpenStore(ctx, database); err != nil {
		return err
	}
	a.closers.Add(c.store.Close)
	obs.Expose(a.metrics, "sotto_store", func() (store.Stats, error) { return c.store.Stats(), nil })
	if err := a.claim.CheckAdmission(ctx, a.cluster, true); err != nil {
		return err
	}
	// Clients may have seen versions and keys of spaces that are newer than the backup.
	if err := markers.FinishRestore(func() error { return c.store.Update(ctx, spaces.SkipLostChanges) }); err != nil {
		return err
	}
	c.database, c.rooms = store.NewMonitor(c.store), signaling.NewRooms(c.roomIDs, c.store)
	if c.events, err = operations.OpenEvents(operations.EventsConfig{
		Settings: a.cfg, DataDir: a.dir, Version: a.opts.Version, Store: c.store, Successor: a.isSuccessor(),
		Cluster: a.cluster, Log: a.log, Metrics: a.metrics,
	}); err != nil {
		return err
	}
	a.add(c.events.Parts)
	return nil
}

func (c *core) loadSecrets(dir string) (err error) {
	if c.seed, err = token.LoadSeed(datadir.Seed(dir)); err != nil {
		return err
	}
	_, statErr := os.Stat(datadir.OwnerToken(dir))
	owner, text, err := token.LoadBearer(datadir.OwnerToken(dir))
	if err != nil {
		return err
	}
	if statErr != nil {
		c.ownerToken = text
	}
	c.tokens = &signaling.Tokens{Signer: token.NewSigner(c.seed.Derive("tokens")), Owner: owner}
	c.roomIDs = id.NewRooms(c.seed.Derive("rooms").Key())
	return nil
}

// httpsPort is the TCP port that carries HTTPS, TURN and ICE-TCP.
type httpsPort struct {
	mux  *tcpmux.Mux
	cert *tlscert.Source
	// url is the base of meeting links that are not requested through a browser.
	url string
	// publicPort is the port as clients see it, which behind a proxy is not the listening port.
	publicPort uint16
}

func openHTTPSPort(h *host, in *ingress, cluster *member.Member) (p httpsPort, err error) {
	if err := in.decideACME(h.cfg, h.dir); err != nil {
		return p, err
	}
	names, public := hostaddr.ListHosts(h.cfg.Media.PublicAddresses), new(url.URL)
	if u, err := url.Parse(h.cfg.Server.URL); err == nil && u.Hostname() != "" {
		names, public = append(names, u.Hostname()), u
	}
	if p.cert, err = tlscert.New(tlscert.Config{Files: certFiles(h.cfg.TLS), Dir: datadir.TLS(h.dir), Names: names}, h.log.With("for", "meetings")); err != nil {
		return p, err
	}
	l, err := h.opts.Process.Sockets.Listen("https", h.cfg.Server.Listen)
	if err != nil {
		return p, fmt.Errorf("server.listen: %w (%s)", err, doctorHint)
	}
	secure := httpserver.TLSConfig(p.cert)
	if cluster != nil {
		cluster.Tickets.Configure(secure)
	}
	p.mux = tcpmux.New(httpserver.RefusePlainHTTP(in.limiter.Wrap(l)), tcpmux.Config{TLS: secure, TURN: h.cfg.TURN.Enabled && h.cfg.TURN.SharedPorts, ICE: h.cfg.Media.TCP})
	h.closers.Add(p.mux.Close)
	obs.Expose(h.metrics, "sotto_port", func() (tcpmux.Stats, error) { return p.mux.Stats(), nil })
	p.url, p.publicPort = cmp.Or(h.cfg.Server.URL, "https://"+localHostPort(p.mux.Addr())), p.getAddress().Port()
	if public.Host != "" {
		p.publicPort = 443
		if port, err := strconv.ParseUint(public.Port(), 10, 16); err == nil {
			p.publicPort = uint16(port)
		}
	}
	return p, nil
}

func (p httpsPort) getAddress() netip.AddrPort { return p.mux.Addr().(*net.TCPAddr).AddrPort() }

// localHostPort returns the address at which a local client reaches a listener.
func localHostPort(listener net.Addr) string {
	ap, err := netip.ParseAddrPort(listener.String())
	if err != nil || !ap.Addr().IsUnspecified() && !ap.Addr().IsLoopback() {
		return listener.String()
	}
	return fmt.Sprintf("localhost:%d", ap.Port())
}
