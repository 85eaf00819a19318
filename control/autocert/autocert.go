// Package autocert obtains and renews the certificate of one DNS name by ACME (RFC 8555), with
// certmagic, and supplies it to a tlscert.Source.
//
// Call [New], then [Manager.Run]. The package guarantees that:
//   - a failure is reported and retried, but never stops the process or replaces a certificate;
//   - the last certificate is served from the start, without the CA or the database;
//   - nodes that share storage order one certificate, and each can answer the challenges.
package autocert

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3/acme"
	"go.uber.org/zap"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

const (
	// checkInterval is how often storage is read for a certificate that another node has obtained.
	checkInterval = time.Minute
	// renewalInfoInterval is how often the CA is asked whether to renew early (RFC 9773 §4.3).
	renewalInfoInterval = 6 * time.Hour
	attemptTimeout      = 10 * time.Minute
	lookupTimeout       = 5 * time.Second
	// maxLookups bounds the storage reads that unauthenticated challenge requests cause at a time.
	maxLookups = 2

	issuanceLock = "sotto_issuance"
)

// Config describes the certificate and the listeners that answer challenges.
type Config struct {
	Name string
	ACME config.ACME
	// Dir holds this node's copy of the certificate, and all state if Storage is nil.
	Dir     string
	Storage certmagic.Storage
	// TLS is a listener that uses the Source, and HTTP one that uses [Manager.Handler]. A zero
	// address disables that challenge type.
	TLS, HTTP netip.AddrPort
}

// Manager keeps one certificate current.
type Manager struct {
	cfg     Config
	log     *slog.Logger
	source  *tlscert.Source
	magic   *certmagic.Config
	issuer  *certmagic.ACMEIssuer
	lookups chan struct{}
	retry   chan struct{}

	// Only Run uses these after New.
	state       tlscert.Issuance
	renewAt     time.Time
	askedAt     time.Time // for renewal information
	retryAt     time.Time
	consecutive int // failures
}

// New gives the source the certificate of the last run, if there is one. It contacts nothing.
func New(cfg Config, source *tlscert.Source, log *slog.Logger) (*Manager, error) {
	template, err := buildIssuerTemplate(cfg)
	if err != nil {
		return nil, err
	}
	if cfg.Storage == nil {
		cfg.Storage = fileStorage{&certmagic.FileStorage{Path: filepath.Join(cfg.Dir, "storage")}}
	}
	m := &Manager{cfg: cfg, log: log, source: source, lookups: make(chan struct{}, maxLookups), retry: make(chan struct{}, 1)}
	// certmagic needs a cache, but Run schedules renewals itself, so that it can report each failure.
	cache := certmagic.NewCache(certmagic.CacheOptions{
		Logger: zap.NewNop(), GetConfigForCert: func(certmagic.Certificate) (*certmagic.Config, error) { return m.magic, nil },
	})
	cache.Stop()
	m.magic = certmagic.New(cache, certmagic.Config{Storage: cfg.Storage, Logger: zap.NewNop(), OnEvent: endOrderOnFailure, DisableStorageCheck: true})
	m.issuer = certmagic.NewACMEIssuer(m.magic, template)
	m.magic.Issuers = []certmagic.Issuer{m.issuer}

	m.state = tlscert.Issuance{Name: cfg.Name, Challenge: m.answerTLSChallenge}
	if cert, err := loadCopy(cfg.Dir, cfg.Name); err == nil {
		m.state.Certificate, m.renewAt = cert, renewalTime(cert.Leaf)
	}
	source.SetIssuance(m.state)
	return m, nil
}

func buildIssuerTemplate(cfg Config) (certmagic.ACMEIssuer, error) {
	t := certmagic.ACMEIssuer{
		CA: cmp.Or(cfg.ACME.Directory, certmagic.LetsEncryptProductionCA), Email: cfg.ACME.Email, Agreed: true, Logger: zap.NewNop(),
		HTTPProxy: egress.NewProxyFunc(),
		// certmagic opens no listener of its own when it finds these ports in use.
		AltTLSALPNPort: int(cfg.TLS.Port()), DisableTLSALPNChallenge: !cfg.TLS.IsValid() || !slices.Contains(cfg.ACME.Challenges, config.ChallengeTLSALPN),
		AltHTTPPort: int(cfg.HTTP.Port()), DisableHTTPChallenge: !cfg.HTTP.IsValid() || !slices.Contains(cfg.ACME.Challenges, config.ChallengeHTTP),
	}
	if host := cmp.Or(cfg.TLS, cfg.HTTP).Addr(); host.IsValid() && !host.IsUnspecified() {
		t.ListenHost = host.Unmap().String()
	}
	if cfg.ACME.CAFile != "" {
		var err error
		if t.TrustedRoots, err = certfile.LoadPool(cfg.ACME.CAFile); err != nil {
			return t, fmt.Errorf("acme.ca_file: %w", err)
		}
	}
	if cfg.ACME.EABKeyID != "" {
		key, err := cfg.ACME.DecodeEABKey()
		if err != nil {
			return t, fmt.Errorf("acme.eab_key: %w", err)
		}
		t.ExternalAccount = &acme.EAB{KeyID: cfg.ACME.EABKeyID, MACKey: base64.RawURLEncoding.EncodeToString(key)}
	}
	return t, nil
}

// Run obtains and renews the certificate until the context ends. It returns nil.
func (m *Manager) Run(ctx context.Context) error {
	for {
		attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
		err := m.refreshCertificate(attempt)
		cancel()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			m.recordFailure(err)
		}
		next := m.renewAt
		if m.retryAt.After(next) {
			next = m.retryAt
		}
		select {
		case <-time.After(min(max(time.Until(next), time.Second), checkInterval)):
		case <-m.retry:
			m.retryAt = time.Time{}
		case <-ctx.Done():
			return nil
		}
	}
}

// Retry ends the pause after a failure.
func (m *Manager) Retry() {
	select {
	case m.retry <- struct{}{}:
	default:
	}
}

// Handler answers HTTP-01 challenges (RFC 8555 §8.3) and passes other requests to next.
func (m *Manager) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !certmagic.LooksLikeHTTPChallenge(r) {
			next.ServeHTTP(w, r)
			return
		}
		var answered bool
		m.limitLookup(r.Context(), func(ctx context.Context) { answered = m.issuer.HandleHTTPChallenge(w, r.WithContext(ctx)) })
		if !answered {
			http.Error(w, "no such ACME challenge", http.StatusNotFound)
		}
	})
}

func (m *Manager) answerTLSChallenge(hello *tls.ClientHelloInfo) (cert *tls.Certificate, err error) {
	err = context.DeadlineExceeded
	m.limitLookup(hello.Context(), func(ctx context.Context) { cert, err = m.magic.GetCertificateWithContext(ctx, hello) })
	return cert, err
}

// limitLookup calls f unless the other lookups take too long.
func (m *Manager) limitLookup(ctx context.Context, f func(context.Context)) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	select {
	case m.lookups <- struct{}{}:
		defer func() { <-m.lookups }()
		f(ctx)
	case <-ctx.Done():
	}
}

// refreshCertificate adopts the stored certificate, and orders a new one if that is missing or due.
func (m *Manager) refreshCertificate(ctx context.Context) error {
	stored := m.adoptStored(ctx)
	if stored == nil {
		m.applyRenewalInfo(ctx)
	}
	if !m.isOrderNeeded(stored) || time.Now().Before(m.retryAt) {
		return nil
	}
	if err := m.cfg.Storage.Lock(ctx, issuanceLock); err != nil {
		return fmt.Errorf("lock the ACME state: %w", err)
	}
	defer func() { _ = m.cfg.Storage.Unlock(ctx, issuanceLock) }() // otherwise the lease expires
	if !m.isOrderNeeded(m.adoptStored(ctx)) {                      // another node was first
		return nil
	}
	if err := cmp.Or(m.orderCertificate(ctx), m.adoptStored(ctx)); err != nil {
		return err
	}
	if !time.Now().Before(m.renewAt) { // ordering again would only exhaust the CA's rate limit
		return errDueOnArrival
	}
	return nil
}

var (
	errUnusable     = errors.New("the stored certificate is unusable")
	errDueOnArrival = errors.New("the new certificate is already due for renewal: check the clock")
)

// isOrderNeeded takes the result of adoptStored. While storage fails, only a due certificate counts.
func (m *Manager) isOrderNeeded(stored error) bool {
	return errors.Is(stored, fs.ErrNotExist) || errors.Is(stored, errUnusable) || !time.Now().Before(m.renewAt)
}

// adoptStored starts serving the certificate in storage.
func (m *Manager) adoptStored(ctx context.Context) error {
	chain, chainErr := m.cfg.Storage.Load(ctx, certmagic.StorageKeys.SiteCert(m.issuer.IssuerKey(), m.cfg.Name))
	if chainErr != nil {
		return chainErr
	}
	key, err := m.cfg.Storage.Load(ctx, certmagic.StorageKeys.SitePrivateKey(m.issuer.IssuerKey(), m.cfg.Name))
	if err != nil {
		return err
	}
	cert, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnusable, err)
	}
	if current := m.state.Certificate; current == nil || !bytes.Equal(current.Leaf.Raw, cert.Leaf.Raw) {
		m.state.Certificate, m.renewAt, m.askedAt = &cert, renewalTime(cert.Leaf), time.Now()
		m.saveFile(certificateFile, slices.Concat(chain, []byte("\n"), key))
	} else if m.state.Error == "" {
		return nil
	}
	if time.Now().Before(m.renewAt) {
		m.state.Error, m.consecutive, m.retryAt = "", 0, time.Time{}
		_ = os.Remove(filepath.Join(m.cfg.Dir, ErrorFile)) // usually absent
	}
	m.source.SetIssuance(m.state)
	return nil
}

// renewalTime leaves a third of the lifetime for retries.
func renewalTime(leaf *x509.Certificate) time.Time {
	return leaf.NotAfter.Add(-leaf.NotAfter.Sub(leaf.NotBefore) / 3)
}

// applyRenewalInfo renews earlier if the CA asks for that, as it does before a revocation.
func (m *Manager) applyRenewalInfo(ctx context.Context) {
	if time.Since(m.askedAt) < renewalInfoInterval {
		return
	}
	m.askedAt = time.Now()
	info, err := m.issuer.GetRenewalInfo(ctx, certmagic.Certificate{Certificate: *m.state.Certificate})
	if err != nil {
		m.log.Debug("ACME renewal information is unavailable", "err", err)
	} else if !info.SelectedTime.IsZero() && info.SelectedTime.Before(m.renewAt) {
		m.renewAt = info.SelectedTime
	}
}

type endOrderKey struct{}

// orderCertificate makes one attempt. It uses certmagic's Async functions, which block as well,
// because the Sync functions prompt on the terminal; endOrderOnFailure stops their retries.
func (m *Manager) orderCertificate(ctx context.Context) error {
	if m.issuer.DisableHTTPChallenge && m.issuer.DisableTLSALPNChallenge {
		return errors.New("no challenge is possible: the CA must reach this server on port 443 or 80; see server.listen and server.http_listen")
	}
	m.log.Info("requesting a certificate", "name", m.cfg.Name, "directory", m.issuer.CA)
	// Every second attempt does not name the certificate that it replaces (RFC 9773 §5): the CA refuses
	// that if the account has changed, as it does with acme.email.
	m.magic.DisableARI = m.consecutive%2 == 1
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	// If nothing is stored, this obtains a first certificate.
	err := m.magic.RenewCertAsync(context.WithValue(ctx, endOrderKey{}, end), m.cfg.Name, true)
	return cmp.Or(context.Cause(ctx), err)
}

func endOrderOnFailure(ctx context.Context, event string, data map[string]any) error {
	end, isOrder := ctx.Value(endOrderKey{}).(context.CancelCauseFunc)
	if err, _ := data["error"].(error); isOrder && event == "cert_failed" {
		end(err)
	}
	return nil
}

func (m *Manager) recordFailure(err error) {
	delay := retryDelay(err, m.consecutive)
	m.consecutive++
	m.retryAt = time.Now().Add(delay)
	m.state.Error, m.state.Failures = describeFailure(err), m.state.Failures+1
	m.saveFile(ErrorFile, []byte(m.state.Error))
	m.source.SetIssuance(m.state)
	attrs := []any{"name", m.cfg.Name, "err", m.state.Error, "retry_in", delay.String()}
	if p := m.source.Status().Check(time.Now()); p != nil {
		attrs = append(attrs, "remedy", p.Remedy)
	}
	m.log.Warn("certificate issuance failed, keeping the current certificate", attrs...)
}

// retryDelay backs off quickly when the CA refuses, because CAs limit failed validations per hour,
// and slowly when it is unreachable, as it often is just after boot.
func retryDelay(err error, earlierFailures int) time.Duration {
	var problem acme.Problem
	switch refused := errors.As(err, &problem) && problem.Status < http.StatusInternalServerError; {
	case errors.Is(err, errDueOnArrival):
		return 4 * time.Hour
	case !refused:
		return min(5*time.Second<<min(earlierFailures, 7), 10*time.Minute)
	case earlierFailures == 0:
		return time.Minute
	}
	return 15 * time.Minute << min(earlierFailures-1, 4)
}

// describeFailure returns one line of bounded length; part of the text comes from the CA.
func describeFailure(err error) string {
	text := err.Error()
	if problem := (acme.Problem{}); errors.As(err, &problem) && problem.Detail != "" {
		text = fmt.Sprintf("%s (%s)", problem.Detail, problem.Type)
	}
	return fmt.Sprintf("%.500s", strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " "))
}

func (m *Manager) saveFile(name string, text []byte) {
	if err := cmp.Or(os.MkdirAll(m.cfg.Dir, 0o700), atomicfile.Put(filepath.Join(m.cfg.Dir, name), text, 0o600)); err != nil {
		m.log.Warn("cannot save the ACME state of this node", "err", err)
	}
}
