package hostaddr

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Floating is an address that moves between machines: an IPv4 address, an IPv6 address, or one of each that
// move together. Its text has them separated by a space, each as LOCAL or, behind a 1:1 NAT, as PUBLIC/LOCAL.
type Floating struct{ IPv4, IPv6 Mapping }

// Mapping is a local address, and the one by which others know it. Without a NAT they are equal.
type Mapping struct{ Local, Public netip.Addr }

// ParseFloating parses the text of a [Floating].
func ParseFloating(text string) (f Floating, _ error) {
	for field := range strings.FieldsSeq(text) {
		public, local, translated := strings.Cut(field, "/")
		if !translated {
			local = public
		}
		m := Mapping{parseUnicast(local), parseUnicast(public)}
		if !m.Local.IsValid() || !m.Public.IsValid() || m.Local.Is4() != m.Public.Is4() {
			return Floating{}, fmt.Errorf("%q: want an address such as 203.0.113.10, or 203.0.113.10/10.0.0.10 behind a NAT, without a prefix length or a port", field)
		}
		slot := &f.IPv4
		if m.Local.Is6() {
			slot = &f.IPv6
		}
		if slot.Local.IsValid() {
			return Floating{}, fmt.Errorf("%q: want at most one address of each family", text)
		}
		*slot = m
	}
	if f == (Floating{}) {
		return f, errors.New("want an address such as 203.0.113.10")
	}
	return f, nil
}

func parseUnicast(text string) netip.Addr {
	if a, _ := netip.ParseAddr(text); a.IsGlobalUnicast() && a.Zone() == "" {
		return a.Unmap()
	}
	return netip.Addr{}
}

// ListMappings returns the addresses, IPv4 first.
func (f Floating) ListMappings() []Mapping {
	return slices.DeleteFunc([]Mapping{f.IPv4, f.IPv6}, func(m Mapping) bool { return !m.Local.IsValid() })
}

// GetMapping returns the address of a family, or the zero value.
func (f Floating) GetMapping(ipv6 bool) Mapping {
	if ipv6 {
		return f.IPv6
	}
	return f.IPv4
}

// HasLocal reports whether a is one of the local addresses.
func (f Floating) HasLocal(a netip.Addr) bool { return a.IsValid() && f.GetMapping(a.Is6()).Local == a }

// HasPublic reports whether a is one of the public addresses.
func (f Floating) HasPublic(a netip.Addr) bool {
	return a.IsValid() && f.GetMapping(a.Is6()).Public == a
}

// SelectAssigned returns the part that is among the local addresses, which may be the zero value.
func (f Floating) SelectAssigned(local []netip.Prefix) Floating {
	for _, m := range []*Mapping{&f.IPv4, &f.IPv6} {
		if !Contains(local, m.Local) {
			*m = Mapping{}
		}
	}
	return f
}

// String returns the text that [ParseFloating] parses.
func (f Floating) String() string {
	var fields []string
	for _, m := range f.ListMappings() {
		if m.Public == m.Local {
			fields = append(fields, m.Local.String())
		} else {
			fields = append(fields, m.Public.String()+"/"+m.Local.String())
		}
	}
	return strings.Join(fields, " ")
}

// MarshalText implements encoding.TextMarshaler.
func (f Floating) MarshalText() ([]byte, error) { return []byte(f.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (f *Floating) UnmarshalText(text []byte) (err error) {
	*f, err = ParseFloating(string(text))
	return err
}

// ListLocal returns the local addresses of all.
func ListLocal(all []Floating) (addrs []netip.Addr) {
	for _, f := range all {
		for _, m := range f.ListMappings() {
			addrs = append(addrs, m.Local)
		}
	}
	return addrs
}
