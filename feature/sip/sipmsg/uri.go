package sipmsg

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
)

// URI is a SIP or SIPS URI (RFC 3261 §19.1), or an opaque URI of another scheme.
type URI struct {
	Scheme   string // lower case
	Opaque   string // the text after the colon, if the scheme is neither sip nor sips
	Userinfo string // still escaped
	Host     string // an IPv6 address has no brackets
	Port     uint16 // 0 if absent
	Params   Params
	Headers  string
}

var (
	errURI     = errors.New("sipmsg: invalid URI")
	errAddress = errors.New("sipmsg: invalid address")
)

// ParseURI parses a URI.
func ParseURI(s string) (URI, error) {
	scheme, rest, _ := strings.Cut(s, ":")
	if !consistsOf(scheme, "+-.") || !isVisibleASCII(rest) || strings.ContainsAny(rest, `<>"`) {
		return URI{}, errURI
	}
	u := URI{Scheme: strings.ToLower(scheme)}
	if !u.IsSIP() {
		u.Opaque = rest
		return u, nil
	}
	if userinfo, after, found := strings.Cut(rest, "@"); found {
		u.Userinfo, rest = userinfo, after
	}
	rest, u.Headers, _ = strings.Cut(rest, "?")
	if strings.Contains(rest+u.Headers, "@") {
		return URI{}, errURI
	}
	parts := strings.Split(rest, ";")
	var ok bool
	if u.Host, u.Port, ok = parseHostPort(parts[0]); !ok {
		return URI{}, errURI
	}
	for _, part := range parts[1:] {
		if name, value, _ := strings.Cut(part, "="); name != "" {
			u.Params = append(u.Params, Param{name, value})
		}
	}
	return u, nil
}

func parseHostPort(s string) (host string, port uint16, ok bool) {
	host = s
	if i := strings.LastIndexByte(s, ':'); i > strings.LastIndexByte(s, ']') {
		n, err := strconv.ParseUint(trimSpace(s[i+1:]), 10, 16)
		if err != nil {
			return "", 0, false
		}
		host, port = trimSpace(s[:i]), uint16(n)
	}
	if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		host = host[1 : len(host)-1]
		addr, err := netip.ParseAddr(host)
		return host, port, err == nil && addr.Is6() && addr.Zone() == ""
	}
	return host, port, consistsOf(host, "-._")
}

// JoinHostPort formats a host and, unless it is 0, a port.
func JoinHostPort(host string, port uint16) string {
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	if port == 0 {
		return host
	}
	return host + ":" + strconv.Itoa(int(port))
}

// IsSIP reports whether the scheme is sip or sips.
func (u URI) IsSIP() bool { return u.Scheme == "sip" || u.Scheme == "sips" }

// User returns the unescaped user or telephone number, without password and parameters.
func (u URI) User() string {
	user, _, _ := strings.Cut(u.Userinfo, ":")
	if u.Scheme == "tel" {
		user = u.Opaque
	}
	user, _, _ = strings.Cut(user, ";")
	if unescaped, err := url.PathUnescape(user); err == nil {
		return unescaped
	}
	return user
}

// EscapeUser escapes text for the user part of a URI.
func EscapeUser(user string) string {
	var b strings.Builder
	for i := range len(user) {
		if consistsOf(user[i:i+1], "-_.!~*'()+") {
			b.WriteByte(user[i])
		} else {
			fmt.Fprintf(&b, "%%%02X", user[i])
		}
	}
	return b.String()
}

func (u URI) String() string {
	if !u.IsSIP() {
		return u.Scheme + ":" + u.Opaque
	}
	s := u.Scheme + ":"
	if u.Userinfo != "" {
		s += u.Userinfo + "@"
	}
	s += JoinHostPort(u.Host, u.Port) + u.Params.String()
	if u.Headers != "" {
		s += "?" + u.Headers
	}
	return s
}

// Address is a name-addr or addr-spec with header parameters (RFC 3261 §20.10).
type Address struct {
	Name   string
	URI    URI
	Params Params
}

// ParseAddress parses the value of a header such as From or Contact.
func ParseAddress(s string) (Address, error) {
	spec, params, valid := cutParams(s)
	a := Address{Params: params}
	if name, rest, quoted := cutQuoted(spec); quoted {
		a.Name, spec = name, trimSpace(rest)
		valid = valid && strings.HasPrefix(spec, "<")
	} else if i := strings.IndexByte(spec, '<'); i >= 0 {
		// Phones send unquoted names that are not tokens, so only ambiguous ones are refused.
		a.Name, spec = trimSpace(spec[:i]), spec[i:]
		valid = valid && !strings.ContainsAny(a.Name, `",>`)
	}
	if strings.HasPrefix(spec, "<") && strings.HasSuffix(spec, ">") {
		spec = spec[1 : len(spec)-1]
	} else if strings.ContainsAny(spec, "?,") {
		valid = false
	}
	var err error
	if a.URI, err = ParseURI(spec); err != nil || !valid {
		return Address{}, errAddress
	}
	return a, nil
}

// Tag returns the tag parameter.
func (a Address) Tag() string { return a.Params.Get("tag") }

func (a Address) String() string {
	s := "<" + a.URI.String() + ">" + a.Params.String()
	if a.Name != "" {
		return Quote(a.Name) + " " + s
	}
	return s
}

// Via is one element of a Via header (RFC 3261 §20.42).
type Via struct {
	Protocol string // such as "SIP/2.0/UDP"
	Host     string
	Port     uint16
	Params   Params
}

func parseVia(s string) (Via, bool) {
	first, params, valid := cutParams(s)
	protocol := strings.SplitN(first, "/", 3)
	if !valid || len(protocol) != 3 {
		return Via{}, false
	}
	last := trimSpace(protocol[2])
	i := strings.IndexAny(last, " \t")
	if i < 0 {
		return Via{}, false
	}
	name, version, transport := trimSpace(protocol[0]), trimSpace(protocol[1]), last[:i]
	host, port, ok := parseHostPort(trimSpace(last[i:]))
	if !ok || !IsToken(name) || !IsToken(version) || !IsToken(transport) {
		return Via{}, false
	}
	return Via{name + "/" + version + "/" + transport, host, port, params}, true
}

// Branch returns the branch parameter.
func (v Via) Branch() string { return v.Params.Get("branch") }

func (v Via) String() string {
	return v.Protocol + " " + JoinHostPort(v.Host, v.Port) + v.Params.String()
}

func (v Via) withSource(source netip.AddrPort) Via {
	address := source.Addr().WithZone("").String()
	_, symmetric := v.Params.Lookup("rport")
	if symmetric {
		v.Params = v.Params.With("rport", strconv.Itoa(int(source.Port())))
	}
	if symmetric || v.Host != address {
		v.Params = v.Params.With("received", address)
	}
	return v
}
