package coturn

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/format/textfile"
)

// MaxSize is the size of the largest file that Convert accepts, in bytes.
const MaxSize = 1 << 20

// option is one line of turnserver.conf.
type option struct {
	line int
	name string
	text string // the value as coturn reads it, which includes a trailing comment
}

// parse splits a file into options. A line is a name, optionally followed by blanks or "=" and a
// value, which may be in double quotes.
func parse(file []byte) ([]option, error) {
	if len(file) > MaxSize {
		return nil, errors.New("the file is larger than 1 MiB")
	}
	text := string(textfile.Decode(file))
	if strings.ContainsRune(text, 0) {
		return nil, errors.New("not a text file in UTF-8; save it as UTF-8")
	}
	var out []option
	for i, line := range strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n") {
		line = strings.TrimRight(strings.TrimLeftFunc(line, unicode.IsSpace), " \t\f\v")
		if line == "" || line[0] == '#' {
			continue
		}
		o := option{line: i + 1, name: strings.TrimSpace(line)}
		if at := strings.IndexAny(line, " \t="); at >= 0 {
			o.name, o.text = line[:at], strings.TrimLeft(line[at:], " \t=")
		}
		if rest, quoted := strings.CutPrefix(o.text, `"`); quoted {
			o.text = strings.TrimSuffix(rest, `"`)
		}
		out = append(out, o)
	}
	return out, nil
}

// word returns a value that cannot contain a comment, such as a number or an address, without one.
func (o option) word() string {
	value, _, _ := strings.Cut(o.text, "#")
	return strings.TrimFunc(value, func(r rune) bool { return unicode.IsSpace(r) || r == '"' || r == ';' })
}

func (o option) parseBool() (bool, error) {
	switch strings.ToLower(o.word()) {
	case "", "1", "on", "y", "yes", "t", "true":
		return true, nil
	case "0", "off", "n", "no", "f", "false":
		return false, nil
	}
	return false, fmt.Errorf("%q: want no value, on or off", o.word())
}

func (o option) parseInt(least, most int) (int, error) {
	n, err := strconv.Atoi(o.word())
	if err != nil || n < least || n > most {
		return 0, fmt.Errorf("%q: want a number from %d to %d", o.word(), least, most)
	}
	return n, nil
}

// parseText returns a free-form value. Its errors do not repeat the value, which may be a secret.
func (o option) parseText() (string, error) {
	switch {
	case o.text == "":
		return "", errors.New("the value is missing")
	case !utf8.ValidString(o.text):
		return "", errors.New("the value is not UTF-8")
	}
	return o.text, nil
}

func parseAddress(text string) (netip.Addr, error) {
	a, err := netip.ParseAddr(strings.TrimSpace(text))
	if err != nil || a.Zone() != "" {
		return a, fmt.Errorf("%q: want an IP address", text)
	}
	return a, nil
}

// parseRange returns the networks that make up an address or a range FIRST-LAST.
func parseRange(text string) ([]netip.Prefix, error) {
	if p, err := netip.ParsePrefix(text); err == nil {
		return []netip.Prefix{p.Masked()}, nil
	}
	first, last, err := parseBounds(text)
	if err != nil || first.Is4() != last.Is4() || last.Less(first) {
		return nil, fmt.Errorf("%q: want an address, or an ascending range such as 10.0.0.0-10.255.255.255", text)
	}
	return splitRange(first, last), nil
}

// expandOpenRange returns the networks that coturn matches for a range with an unspecified bound, or nil if they are
// no more than the range says. coturn takes such a bound for none, and sorts all IPv4 addresses before IPv6.
func expandOpenRange(text string) []netip.Prefix {
	first, last, err := parseBounds(text)
	all4, all6 := netip.PrefixFrom(netip.IPv4Unspecified(), 0), netip.PrefixFrom(netip.IPv6Unspecified(), 0)
	switch {
	case err != nil || first.Is4() != last.Is4():
	case first.IsUnspecified() && last.IsUnspecified():
		return []netip.Prefix{all4, all6}
	case first.IsUnspecified() && last.Is6():
		return append([]netip.Prefix{all4}, splitRange(all6.Addr(), last)...)
	case last.IsUnspecified() && first.Is4():
		return append(splitRange(first, findLastAddress(all4)), all6)
	case last.IsUnspecified():
		return splitRange(first, findLastAddress(all6))
	}
	return nil
}

func parseBounds(text string) (first, last netip.Addr, _ error) {
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}
	first, errFirst := parseAddress(from)
	last, errLast := parseAddress(to)
	return first, last, errors.Join(errFirst, errLast)
}

// splitRange returns the networks that make up an ascending range of one family.
func splitRange(first, last netip.Addr) (out []netip.Prefix) {
	for {
		p := netip.PrefixFrom(first, first.BitLen())
		for p.Bits() > 0 {
			wider := netip.PrefixFrom(first, p.Bits()-1)
			if wider.Masked() != wider || last.Less(findLastAddress(wider)) {
				break
			}
			p = wider
		}
		out = append(out, p)
		end := findLastAddress(p)
		if end == last {
			return out
		}
		first = end.Next()
	}
}

func findLastAddress(p netip.Prefix) netip.Addr {
	b := p.Addr().AsSlice()
	for i := range b {
		b[i] |= 0xFF >> max(0, p.Bits()-8*i)
	}
	a, _ := netip.AddrFromSlice(b)
	return a
}
