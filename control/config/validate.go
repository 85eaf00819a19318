package config

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// validate returns what is wrong with values that have the right type. Lines
// are filled in by the caller, who has the document.
func (c Config) validate() []Problem {
	var problems []Problem
	wrong := func(key, format string, args ...any) {
		problems = append(problems, Problem{Key: key, What: fmt.Sprintf(format, args...)})
	}
	for key, value := range map[string]string{"server.listen": c.Server.Listen, "server.admin_listen": c.Server.AdminListen} {
		if err := checkListen(value); err != nil {
			wrong(key, "%q: %v", value, err)
		}
	}
	if u := c.Server.URL; u != "" {
		if parsed, err := url.Parse(u); err != nil || parsed.Scheme != "https" || parsed.Host == "" || parsed.Path != "" || parsed.RawQuery != "" || parsed.Fragment != "" || parsed.User != nil {
			wrong("server.url", "%q: want https://host or https://host:port, without a path or query", u)
		}
	}
	if n := c.Server.MaxConnectionsPerSource; n < 0 {
		wrong("server.max_connections_per_source", "%d: want 0 (no limit) or more", n)
	}
	for _, e := range c.Server.Embedders {
		if !isOrigin(e) {
			wrong("server.embedders", "%q: want an origin such as https://intranet.example.org, in lower case and without a path or default port; http is allowed only for localhost", e)
		}
	}
	if p := c.Media.Port; p < 0 || p > 65535 {
		wrong("media.port", "%d: want a port from 0 to 65535", p)
	}
	if err := c.checkBindAddress(); err != nil {
		wrong("media.bind_address", "%q: %v", c.Media.BindAddress, err)
	}
	for _, a := range c.Media.PublicAddresses {
		if server, isSTUN := hostaddr.ParseSTUNEntry(a); isSTUN {
			host, _ := hostaddr.SplitEntry(server)
			if addr, _ := netip.ParseAddr(host); !addr.Is4() && !isHostName(host) {
				wrong("media.public_addresses", "%q: want stun:HOST or stun:HOST:PORT, with a host name or an IPv4 address", a)
			}
			continue
		}
		host, _ := hostaddr.SplitEntry(a)
		addr, err := netip.ParseAddr(host)
		switch {
		case err != nil && isHostName(host):
		case err != nil:
			wrong("media.public_addresses", "%q: want an IPv4 or IPv6 address or a host name, optionally with a port from 1 to 65535", a)
		case addr.IsUnspecified() || addr.IsMulticast() || addr.Zone() != "":
			wrong("media.public_addresses", "%q: want a unicast address without a zone", a)
		}
	}
	for key, n := range map[string]int{
		"media.max_sessions": c.Media.MaxSessions, "media.max_participants": c.Media.MaxParticipants, "media.max_viewers": c.Media.MaxViewers, "media.loudest": c.Media.Loudest, "media.videos": c.Media.Videos, "media.receive_buffer": c.Media.ReceiveBuffer, "media.send_buffer": c.Media.SendBuffer,
	} {
		if n <= 0 {
			wrong(key, "%d: want more than 0", n)
		}
	}
	if n := c.Media.MaxAccountRooms; n < 0 {
		wrong("media.max_rooms_per_account", "%d: want 0 or more", n)
	}
	if n := c.Media.UplinkMbps; n < 0 || n > 1_000_000 {
		wrong("media.uplink_mbps", "%d: want 0 to 1000000, in Mbit/s", n)
	}
	if n := c.Media.Shards; n < 0 || n > 256 {
		wrong("media.shards", "%d: want 0 to 256", n)
	}
	databases := map[string]string{} // key by URL
	for _, db := range [][2]string{{"store.database", c.Store.Database}, {"kms.database", c.KMS.Database}, {"identity.database", c.Identity.Database}, {"sip.database", c.SIP.Database}} {
		switch key, d := db[0], db[1]; {
		case d == "":
		case !strings.HasPrefix(d, "postgres://") && !strings.HasPrefix(d, "postgresql://"):
			wrong(key, "want a postgres:// URL, or an empty string for SQLite") // it may hold a password: not repeated
		case isUnprotected(d):
			wrong(key, "remote host without sslmode: add sslmode=verify-full, or sslmode=disable on a trusted network")
		case databases[d] != "":
			wrong(key, "the same as %s: each service needs its own role and database", databases[d])
		default:
			databases[d] = key
		}
	}
	c.validateEdge(wrong)
	c.validateConsole(wrong)
	c.Cluster.validate(wrong)
	c.TURN.validate(wrong)
	c.TURN.validateNetwork(wrong)
	c.TURN.validateFloating(wrong)
	c.TURN.validateAccess(wrong)
	if n := c.Activity.KeepDays; n < 0 || n > 36500 {
		wrong("activity.keep_days", "%d: want 0 to 36500", n)
	}
	if n := c.Recording.MaxBytes; n < 0 {
		wrong("recording.max_bytes", "%d: want 0 or more", n)
	}
	if n := c.Recording.KeepDays; n < 0 || n > 36500 {
		wrong("recording.keep_days", "%d: want 0 to 36500", n)
	}
	if n := c.Recording.TracksKeepDays; n < 0 || n > 36500 {
		wrong("recording.tracks_keep_days", "%d: want 0 to 36500", n)
	}
	if n := c.Activity.UsageKeepDays; n < 0 || n > 36500 {
		wrong("activity.usage_keep_days", "%d: want 0 to 36500", n)
	}
	if n := c.Identity.AuditKeepDays; n < 0 || n > 36500 {
		wrong("identity.audit_keep_days", "%d: want 0 to 36500", n)
	}
	validateBucket(wrong, "recording.bucket", c.Recording.Bucket, "recording.bucket_credentials", c.Recording.BucketCredentials)
	c.Streaming.validate(wrong)
	c.Captions.validate(c.KMS, wrong)
	c.SIP.validate(wrong)
	c.Messaging.validate(wrong)
	c.validateFederation(wrong)
	c.Backup.validate(wrong)
	c.Webhooks.validate(wrong)
	c.History.validate(wrong)
	c.Tracing.validate(wrong)
	c.Mail.validate(c, wrong)
	c.Update.validate(wrong)
	c.KMS.validateSyslog(wrong)
	c.KMS.validateLimits(wrong)
	c.KMS.validateLifecycle(wrong)
	c.validateIdentityListener(wrong)
	switch i := c.Identity; {
	case i.Domain == "" && i.RelayTokenFile != "":
		wrong("identity.relay_token_file", "set without domain: set identity.domain to the name of the remote service")
	case i.RelayTokenFile != "" && i.RootsFile == "":
		wrong("identity.relay_token_file", "set without roots_file: set identity.roots_file to the remote service's CA certificates")
	case noDomain(i.Domain):
		wrong("identity.domain", "%q: want a domain name in lower case", i.Domain)
	}
	if d := c.KMS.Domain; d == "" && c.KMS.RelayTokenFile != "" {
		wrong("kms.relay_token_file", "set without domain: set kms.domain to the domain of the remote KMS")
	} else if noDomain(d) {
		wrong("kms.domain", "%q: want a domain name in lower case", d)
	}
	for _, p := range c.KMS.Peers {
		if domain, at, ok := strings.Cut(p, "="); !ok || domain == "" || !strings.HasPrefix(at, "wss://") {
			wrong("kms.peers", "%q: want domain=wss://host", p)
		} else if c.KMS.PeerRootsFile == "" {
			wrong("kms.peers", "set without peer_roots_file: set kms.peer_roots_file to the peers' CA certificates")
		}
	}
	if (c.TLS.CertFile == "") != (c.TLS.KeyFile == "") {
		given, missing := "tls.cert_file", "key_file"
		if c.TLS.CertFile == "" {
			given, missing = "tls.key_file", "cert_file"
		}
		wrong(given, "set without %s: set both or neither", missing)
	}
	switch r := c.Recording; {
	case r.ConnectorSocket != "" && !r.Connector:
		wrong("recording.connector_socket", "set without recording.connector")
	case r.ConnectorTokenFile != "" && !r.Connector:
		wrong("recording.connector_token_file", "set without recording.connector")
	case r.Connector && checkConnector(c.Static) != "":
		wrong("recording.connector", "%s", checkConnector(c.Static))
	}
	if !slices.Contains([]string{"off", "preferred", "required", "zero-trust"}, c.Encryption.Default) {
		wrong("encryption.default", "%q: want off, preferred, required or zero-trust", c.Encryption.Default)
	}
	if levels := []string{"debug", "info", "warn", "error"}; !slices.Contains(levels, c.Log.Level) {
		wrong("log.level", "%q: want debug, info, warn or error", c.Log.Level)
	}
	if c.Log.Format != "text" && c.Log.Format != "json" {
		wrong("log.format", "%q: want text or json", c.Log.Format)
	}
	slices.SortStableFunc(problems, func(a, b Problem) int { return cmp.Compare(a.Key, b.Key) })
	return problems
}

func (b Backup) validate(wrong func(key, format string, args ...any)) {
	if len(b.Keys) == 0 && len(b.To) > 0 {
		wrong("backup.to", "needs backup.keys (the encryption keys) in the configuration file")
	}
	if id, secret, _ := strings.Cut(b.BucketCredentials, ":"); b.BucketCredentials != "" && (id == "" || secret == "") {
		wrong("backup.bucket_credentials", "want the ID:SECRET of an access key")
	}
	if keys, err := age.ParseRecipients(strings.NewReader(strings.Join(b.Keys, "\n"))); len(b.Keys) > 0 {
		if err == nil {
			_, err = age.Encrypt(io.Discard, keys...) // not all kinds go together
		}
		if err != nil {
			wrong("backup.keys", "want public keys (age1…) as printed by age-keygen: %v", err)
		}
	}
	for _, to := range b.To {
		u, err := url.Parse(to)
		switch {
		case filepath.IsAbs(to):
		case err != nil || u.Scheme != "https" && !(u.Scheme == "http" && isHere(u.Hostname())) || u.Host == "" || u.User != nil || strings.Trim(u.Path, "/") == "":
			wrong("backup.to", "want an absolute directory path or https://host/bucket/prefix") // it may hold a password: not repeated
		case b.CredentialsFile == "" && b.BucketCredentials == "":
			wrong("backup.to", "an S3 destination needs backup.credentials_file or backup.bucket_credentials")
		}
	}
	for key, n := range map[string]int{"backup.every_hours": b.EveryHours, "backup.full_hours": b.FullHours, "backup.keep_days": b.KeepDays} {
		if n <= 0 || n > 10000 {
			wrong(key, "%d: want 1 to 10000", n)
		}
	}
}

// validate reports what is wrong with the relay. What users say of their passwords is not repeated.
func (t TURN) validate(wrong func(key, format string, args ...any)) {
	if err := checkListen(t.Listen); err != nil {
		wrong("turn.listen", "%q: %v", t.Listen, err)
	}
	if t.TLSListen != "" {
		if err := checkListen(t.TLSListen); err != nil {
			wrong("turn.tls_listen", "%q: %v", t.TLSListen, err)
		}
	}
	checkRealm("realm", Realm{Name: t.Realm, Users: t.Users, Secrets: t.Secrets, AllowPeers: t.AllowPeers, DenyPeers: t.DenyPeers}, func(key, format string, args ...any) {
		wrong("turn."+key, format, args...)
	})
	names := map[string]bool{t.Realm: true}
	for i, r := range t.Realms {
		report := func(key, format string, args ...any) {
			wrong("turn.realms", "entry %d: %s: %s", i+1, key, fmt.Sprintf(format, args...))
		}
		checkRealm("name", r, report)
		if names[r.Name] {
			report("name", "duplicate realm %q", r.Name)
		}
		names[r.Name] = true
		for key, n := range map[string]int{"allocations": r.Allocations, "user_allocations": r.UserAllocations, "user_bytes_per_second": r.UserBytes, "total_bytes_per_second": r.TotalBytes} {
			if n < 0 {
				report(key, "%d: want 0 or more", n)
			}
		}
	}
	for _, a := range t.RelayAddresses {
		if addr, err := netip.ParseAddr(a); err != nil || addr.IsUnspecified() || addr.IsMulticast() || addr.Zone() != "" {
			wrong("turn.relay_addresses", "%q: want an address of this machine", a)
		}
	}
	t.validateAlternates(wrong)
	for key, all := range map[string][]string{"turn.allow_sources": t.AllowSources, "turn.deny_sources": t.DenySources} {
		for _, p := range all {
			if _, err := netip.ParsePrefix(p); err != nil {
				wrong(key, "%q: want a network such as 10.1.0.0/16", p)
			}
		}
	}
	if t.FirstPort < 1024 || t.LastPort > 65535 || t.FirstPort > t.LastPort {
		wrong("turn.first_port", "%d to %d: want a range within 1024 to 65535", t.FirstPort, t.LastPort)
	}
	if !slices.Contains([]string{EngineAuto, EngineTCX, EngineXDP, EngineBatch, EngineOff}, t.Engine) {
		wrong("turn.engine", "%q: want auto, tcx, xdp, batch or off", t.Engine)
	}
	for key, n := range map[string]int{"turn.allocations": t.Allocations, "turn.user_allocations": t.UserAllocations} {
		if n <= 0 {
			wrong(key, "%d: want more than 0", n)
		}
	}
	for key, n := range map[string]int{"turn.user_bytes_per_second": t.UserBytes, "turn.total_bytes_per_second": t.TotalBytes} {
		if n < 0 {
			wrong(key, "%d: want 0 or more", n)
		}
	}
}

// checkRealm reports what is wrong with a realm, by the keys below it.
func checkRealm(nameKey string, r Realm, wrong func(key, format string, args ...any)) {
	if r.Name == "" || len(r.Name) > 127 || strings.ContainsAny(r.Name, "\"\\") {
		wrong(nameKey, "%q: want 1 to 127 bytes without quotes or backslashes", r.Name)
	}
	for i, u := range r.Users {
		if name, password, ok := strings.Cut(u, ":"); !ok || name == "" || password == "" {
			wrong("users", "entry %d: want name:password", i+1)
		}
	}
	for i, s := range r.Secrets {
		if len(s) < 16 {
			wrong("secrets", "entry %d: want 16 characters or more", i+1)
		}
	}
	r.validatePeers(wrong)
}

// isUnprotected says whether a database is on another machine, and neither its address nor the environment says how it is spoken to.
// Package store refuses it, too, wherever the address comes from.
func isUnprotected(database string) bool {
	u, err := url.Parse(database)
	if err != nil || os.Getenv("PGSSLMODE") != "" || u.Query().Has("sslmode") || u.Query().Has("host") || u.Query().Get("sslrootcert") == "system" {
		return false
	}
	return slices.ContainsFunc(strings.Split(u.Host, ","), func(host string) bool {
		host = (&url.URL{Host: host}).Hostname()
		return host != "" && host != "::1" && !isHere(host)
	})
}

// isOrigin says whether a text is an origin as browsers write it (RFC 6454 §6.2) of a page that may use a camera.
func isOrigin(s string) bool {
	u, err := url.Parse(s)
	if err != nil || u.Host == "" || u.Hostname() == "" || s != strings.ToLower(u.Scheme+"://"+u.Host) || strings.ContainsAny(s, "*;, '") {
		return false
	}
	switch u.Scheme {
	case "https":
		return u.Port() != "443"
	case "http":
		return u.Port() != "80" && isHere(u.Hostname())
	}
	return false
}

func isHere(host string) bool { return host == "localhost" || host == "127.0.0.1" }

func checkListen(s string) error {
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		return errors.New("want host:port or :port")
	}
	if n, err := strconv.Atoi(port); err != nil || n < 0 || n > 65535 {
		return errors.New("want a port from 0 to 65535")
	}
	if host == "" || host == "localhost" {
		return nil
	}
	if _, err := netip.ParseAddr(host); err != nil {
		return errors.New("host must be a local IP address, localhost, or empty for all addresses")
	}
	return nil
}

// noDomain says whether a text cannot be a domain name in lower case.
func noDomain(d string) bool { return d != strings.ToLower(d) || strings.ContainsAny(d, "/: @") }
