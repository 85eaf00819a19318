package gateway

import (
	"cmp"
	"net"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

// newDialOptions returns the addressing and the credentials of a call through a trunk. callerID is in
// the trunk's number format.
func (s *trunkSet) newDialOptions(t store.Trunk, user, callerID string) ua.DialOptions {
	from := callerID
	if cmp.Or(t.IdentityHeader, store.IdentityNone) != store.IdentityNone {
		from = cmp.Or(t.Username, callerID)
	}
	from = cmp.Or(t.FromUser, from)
	options := ua.DialOptions{
		URI: trunkURI(t, user), Path: newTrunkPath(t), Auth: trunkCredentials(t), Headers: parseExtraHeaders(t),
		From: ua.Identity{User: from, Host: t.FromDomain}, FromPhone: t.UserPhone && isTelephoneNumber(from), ContactUser: from,
	}
	if running := s.find(func(o *trunk) bool { return o.Name == t.Name }); running != nil {
		options.Path.Roots = running.findOwnRoots()
		if t.Register {
			options.Path.Registration, options.ContactUser = running.health.registration, t.Username
		}
	}
	address := formatIdentity(t, callerID)
	switch t.IdentityHeader {
	case store.IdentityAsserted:
		options.Headers = append(options.Headers, ua.Header{Name: "P-Asserted-Identity", Value: address})
	case store.IdentityPreferred:
		options.Headers = append(options.Headers, ua.Header{Name: "P-Preferred-Identity", Value: address})
	case store.IdentityRemoteParty:
		options.Headers = append(options.Headers, ua.Header{Name: "Remote-Party-ID", Value: address + ";party=calling;screen=yes;privacy=off"})
	}
	return options
}

func formatIdentity(t store.Trunk, callerID string) string {
	identity := sipmsg.URI{Scheme: "sip", Userinfo: sipmsg.EscapeUser(callerID), Host: cmp.Or(t.FromDomain, t.Domain, hostOf(t.Address))}
	return "<" + identity.String() + formatUserParam(t, callerID) + ">"
}

// trunkURI returns the URI of a user at a trunk, or of the trunk itself if user is empty.
func trunkURI(t store.Trunk, user string) string {
	userinfo := ""
	if user != "" {
		userinfo = sipmsg.EscapeUser(user) + "@"
	}
	return "sip:" + userinfo + cmp.Or(t.Domain, t.Address) + ";transport=" + t.Transport + formatUserParam(t, user)
}

func formatUserParam(t store.Trunk, user string) string {
	if t.UserPhone && isTelephoneNumber(user) {
		return ";user=phone"
	}
	return ""
}

func isTelephoneNumber(user string) bool {
	return user != "" && strings.Trim(user, "+*#0123456789") == ""
}

func newTrunkPath(t store.Trunk) ua.Path {
	path := ua.Path{Server: "sip:" + t.Address + ";transport=" + t.Transport}
	if t.OutboundProxy != "" {
		path.Proxy = "sip:" + t.OutboundProxy + ";transport=" + t.Transport
	}
	for _, address := range t.BackupAddresses {
		path.Backups = append(path.Backups, "sip:"+address+";transport="+t.Transport)
	}
	return path
}

// findContactLine returns the parameter line of a trunk's registered Contact. The domains of one server
// can have the same user names, so the user part does not identify such a trunk.
func findContactLine(t store.Trunk) string {
	if t.Domain == "" && t.OutboundProxy == "" {
		return ""
	}
	return t.Name
}

func trunkCredentials(t store.Trunk) ua.Credentials {
	return ua.Credentials{Username: cmp.Or(t.AuthUsername, t.Username), Password: t.Password}
}

// findCredentials returns the answer to challenges within a call. A PBX with one account for both
// directions expects the password with which it has authenticated that call.
func (p party) findCredentials(direction string) ua.Credentials {
	switch t := p.trunk; {
	case t == nil:
		return ua.Credentials{}
	case t.Username == "" && direction == store.Inbound:
		return ua.Credentials{Username: t.InboundUsername, Password: t.InboundPassword}
	default:
		return trunkCredentials(*t)
	}
}

func parseExtraHeaders(t store.Trunk) (headers []ua.Header) {
	for _, line := range t.Headers {
		name, value, _ := strings.Cut(line, ":") // the store has validated it
		headers = append(headers, ua.Header{Name: name, Value: strings.TrimSpace(value)})
	}
	return headers
}

func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return strings.Trim(address, "[]")
}
