package main

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/term"

	"github.com/sotto-edge/sotto/feature/localclient"
	"github.com/sotto-edge/sotto/feature/localclient/proxy"
	"github.com/sotto-edge/sotto/feature/localclient/trust"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

const probeTimeout = 20 * time.Second

func (o *options) changesPins() bool { return o.changesTLSPins() || len(o.IdentityPin) > 0 }

func (o *options) changesTLSPins() bool { return o.Repin || len(o.Pin) > 0 || o.CAFile != "" }

// loadProfile returns the port's profile with the flags applied, its appliance and the page to open.
func (o *options) loadProfile() (p *localclient.Profile, appliance url.URL, page string, err error) {
	dir := o.ConfigDir
	if dir == "" {
		if dir, err = os.UserConfigDir(); err != nil {
			return nil, appliance, "", fmt.Errorf("%w; name a directory with --config-dir", err)
		}
		dir = filepath.Join(dir, "sotto-client")
	}
	if p, err = localclient.LoadProfile(dir, o.Port); err != nil {
		return nil, appliance, "", err
	}
	if appliance, page, err = localclient.ParseLink(cmp.Or(o.Link, p.Appliance)); err != nil {
		return nil, appliance, "", err
	}
	if p.Appliance != "" && p.Appliance != appliance.String() {
		return nil, appliance, "", fmt.Errorf("port %d is set up for %s, whose keys the browser stores there. Choose another with --port, "+
			"or clear the browser's site data for %s and delete %s", o.Port, p.Appliance, localclient.FormatOrigin(o.Port), p.Path())
	}
	return p, appliance, page, o.replacePins(p)
}

func (o *options) replacePins(p *localclient.Profile) (err error) {
	if len(o.IdentityPin) > 0 {
		p.IdentityPins = make([]string, len(o.IdentityPin))
	}
	for i, text := range o.IdentityPin {
		if p.IdentityPins[i], err = localclient.ParseIdentityPin(text); err != nil {
			return fmt.Errorf("--identity-pin: %w", err)
		}
	}
	if !o.changesTLSPins() {
		return nil
	}
	p.Pins, p.CAs = nil, nil
	for _, text := range o.Pin {
		pin, err := trust.ParsePin(text)
		if err != nil {
			return fmt.Errorf("--pin: %w", err)
		}
		p.Pins = append(p.Pins, pin)
	}
	if o.CAFile != "" {
		p.CAs, err = certfile.Load(o.CAFile)
	}
	return err
}

// connect returns the transport to the appliance. A new or changed profile is stored only if it
// works, so that a typing error costs nothing; a stored one may start without a network.
func (o *options) connect(ctx context.Context, profile *localclient.Profile, appliance url.URL, log *slog.Logger) (http.RoundTripper, error) {
	isStored := profile.Appliance != "" && !o.changesPins()
	profile.Appliance = appliance.String()
	policy := &trust.Policy{Host: appliance.Hostname(), Pins: profile.Pins, Remember: func(pins []string) error {
		log.Info("pinned the appliance's CA", slog.Any("pins", pins))
		profile.Pins = pins
		return profile.Save()
	}}
	for _, der := range profile.CAs {
		ca, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", profile.Path(), err)
		}
		policy.CAs = append(policy.CAs, ca)
	}
	if !o.PinsOnly {
		policy.Installed = trust.ListInstalled()
	}
	dialer, err := o.newDialer(appliance, log)
	if err != nil {
		return nil, err
	}
	transport := egress.NewDirectTransport(policy.NewTLSConfig())
	transport.DialContext = dialer.Dial
	err = probeAppliance(ctx, transport, appliance)
	switch {
	case errors.As(err, new(*trust.RefusalError)):
		return nil, fmt.Errorf("%w. Ask the appliance's operator for its pin or CA, and start again with --pin or --ca-file; "+
			"if it has moved to another public CA, with --repin", err)
	case err != nil && !isStored:
		return nil, err
	case err != nil:
		log.Warn("the appliance is unreachable for now", slog.Any("error", err))
	case !isStored:
		return transport, profile.Save()
	}
	return transport, nil
}

func probeAppliance(ctx context.Context, transport http.RoundTripper, appliance url.URL) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, appliance.String()+"/api/v1/address", nil)
	if err != nil {
		return err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return fmt.Errorf("connect to %s: %w", appliance.Host, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s does not answer as a Sotto appliance: status %d", appliance.Host, response.StatusCode)
	}
	return nil
}

func (o *options) newDialer(appliance url.URL, log *slog.Logger) (*proxy.Dialer, error) {
	d := &proxy.Dialer{Server: appliance, Log: log}
	switch {
	case o.Proxy == "direct":
		d.Settings = &proxy.Settings{}
	case o.Proxy != "" || o.ProxyPAC != "":
		d.Settings = &proxy.Settings{Proxy: o.Proxy, PAC: o.ProxyPAC}
	}
	if o.ProxyUser == "" {
		return d, nil
	}
	password, isSet := os.LookupEnv("SOTTO_PROXY_PASSWORD")
	if !isSet {
		fmt.Fprintf(os.Stderr, "Proxy password for %s: ", o.ProxyUser)
		typed, err := term.ReadPassword(int(os.Stdin.Fd()))
		if fmt.Fprintln(os.Stderr); err != nil {
			return nil, fmt.Errorf("read the proxy password: %w; set SOTTO_PROXY_PASSWORD instead", err)
		}
		password = string(typed)
	}
	d.User = url.UserPassword(o.ProxyUser, password)
	return d, nil
}
