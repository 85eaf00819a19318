package turnserver

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/turnserver/standby"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/turn"
)

// selectFixed returns the addresses that stay with the machine. Only those can be its defaults.
func selectFixed(cfg config.TURN, public []netip.Addr, local []netip.Prefix) ([]netip.Addr, []netip.Prefix) {
	return slices.DeleteFunc(slices.Clone(public), cfg.IsFloating),
		slices.DeleteFunc(slices.Clone(local), func(p netip.Prefix) bool { return cfg.IsFloating(p.Addr()) })
}

// listHeld returns the floating addresses that the machine has.
func listHeld(cfg config.TURN, local []netip.Prefix) (held []hostaddr.Floating) {
	for _, f := range cfg.ListFloating() {
		if f = f.SelectAssigned(local); f != (hostaddr.Floating{}) {
			held = append(held, f)
		}
	}
	return held
}

// addFloating adds the floating addresses that the machine has. One of them becomes the default of a family
// that has no other, or whose configured default is floating.
func addFloating(a *turn.Addresses, cfg config.TURN, local []netip.Prefix) {
	a.Floating = listHeld(cfg, local)
	for _, f := range slices.Backward(a.Floating) {
		if m := f.IPv4; m.Local.IsValid() && (!a.Relay4.IsValid() || a.Relay4.IsLoopback() || cfg.IsFloating(a.Relay4)) {
			a.Relay4, a.Public4 = m.Local, m.Public
		}
		if m := f.IPv6; m.Local.IsValid() && (!a.Relay6.IsValid() || a.Relay6.IsLoopback() || cfg.IsFloating(a.Relay6)) {
			a.Relay6, a.Public6 = m.Local, m.Public
		}
	}
}

// mapPublicToLocal returns the translations of the NAT in front of the machine.
func mapPublicToLocal(a turn.Addresses) map[netip.Addr]netip.Addr {
	nat := map[netip.Addr]netip.Addr{a.Public4: a.Relay4, a.Public6: a.Relay6}
	for _, f := range a.Floating {
		for _, m := range f.ListMappings() {
			if m.Public != m.Local {
				nat[m.Public] = m.Local
			}
		}
	}
	return nat
}

// DescribeProfile returns what other relays need to know of a started server.
func (s *Server) DescribeProfile() standby.Profile {
	server, held := s.server.Load(), s.network.info.Load().Floating
	loads, total := server.CountFloating()
	p := *s.profile.Load()
	p.Allocations, p.Draining = total, server.IsDraining()
	for i, f := range s.cfg.ListFloating() {
		address := standby.Address{Floating: f, Own: i == 0 && s.cfg.FloatingAddress != ""}
		for _, m := range f.ListMappings() {
			address.Held = address.Held || slices.Contains(hostaddr.ListLocal(held), m.Local)
			address.AddLoad(loads[m.Local])
		}
		p.Addresses = append(p.Addresses, address)
	}
	return p
}

// CountReceived returns a number that grows while clients use the server.
func (s *Server) CountReceived() uint64 {
	stats := s.Stats()
	return stats.Up.Packets + stats.OffloadedUp.Packets + stats.Auth.Authenticated
}

// digestSettings returns the part of a profile that follows from the settings. Credentials and Rules cover whatever
// could make another relay refuse an allocation of this one. Relays of different versions compare them, so their
// input must not change.
func digestSettings(cfg config.TURN, seed token.Seed) *standby.Profile {
	key := seed.Derive("turn standby").Key()
	digest := func(values []any) string {
		mac := hmac.New(sha256.New, key[:])
		fmt.Fprintf(mac, "%#v", values)
		return hex.EncodeToString(mac.Sum(nil)[:16])
	}
	sorted := func(list []string) string { return fmt.Sprintf("%q", slices.Sorted(slices.Values(list))) }
	var ports []string
	for _, address := range append([]string{cfg.Listen}, cfg.AdditionalListen...) {
		_, port := parseListenAddress(address)
		ports = append(ports, strconv.Itoa(int(port)))
	}
	credentials := []any{cfg.Realm, sorted(cfg.Users), sorted(cfg.Secrets)}
	rules := []any{
		sorted(ports), cfg.Serves("udp"), cfg.FirstPort, cfg.LastPort, cfg.UserAllocations,
		sorted(cfg.AllowPeers), sorted(cfg.DenyPeers), cfg.AllowOverridesDeny, sorted(cfg.AllowSources), sorted(cfg.DenySources),
	}
	var members []string
	addMembers := func(realm string, users, secrets []string) {
		for kind, values := range map[string][]string{"realm": {realm}, "user": users, "secret": secrets} {
			for _, value := range values {
				members = append(members, digest([]any{realm, kind, value}))
			}
		}
	}
	addMembers(cfg.Realm, cfg.Users, cfg.Secrets)
	for _, r := range cfg.Realms {
		addMembers(r.Name, r.Users, r.Secrets)
		credentials = append(credentials, r.Name, sorted(r.Users), sorted(r.Secrets))
		rules = append(rules, sorted(r.Serves), sorted(r.AllowPeers), sorted(r.DenyPeers), r.Allocations, r.UserAllocations)
	}
	slices.Sort(members)
	settings := map[string]string{}
	for key, value := range listCommonSettings(cfg) {
		settings[key] = digest([]any{key, value})
	}
	return &standby.Profile{Credentials: digest(credentials), CredentialMembers: members, Rules: digest(rules), Settings: settings, Limit: cfg.Allocations}
}

// listCommonSettings returns the keys that a relay and its standby should have in common, each with its value in
// a canonical form. That is every key that is not excluded here, so a new one cannot be forgotten.
func listCommonSettings(cfg config.TURN) map[string]string {
	settings := map[string]string{}
	add := func(table string, values map[string]any, excluded ...string) {
		for key, value := range values {
			list, isList := value.([]any)
			if !isList {
				list = []any{value}
			}
			var texts []string
			for _, item := range list {
				texts = append(texts, fmt.Sprint(item))
			}
			if slices.Sort(texts); !slices.Contains(excluded, key) && key != "users" && key != "secrets" {
				settings[table+key] = fmt.Sprintf("%q", slices.Compact(texts))
			}
		}
	}
	listPorts := func(main string, additional []string) (ports []any) {
		for _, address := range append([]string{main}, additional...) {
			_, port, _ := net.SplitHostPort(address) // empty without TLS
			ports = append(ports, port)
		}
		return ports
	}
	values := cfg.ListValues()
	realms, _ := values["realms"].([]any)
	for i, realm := range realms {
		table, _ := realm.(map[string]any)
		add("turn.realms."+cfg.Realms[i].Name+".", table)
	}
	values["listen"], values["tls_listen"] = listPorts(cfg.Listen, cfg.AdditionalListen), listPorts(cfg.TLSListen, cfg.AdditionalTLSListen)
	add("turn.", values, append([]string{"enabled", "shared_ports", "realm", "realms", "allocations", "additional_listen", "additional_tls_listen"}, config.TURNMachineKeys...)...)
	return settings
}
