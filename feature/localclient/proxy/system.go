package proxy

import (
	"context"
	"os/exec"
	"regexp"
	"strings"
	"time"
)

// The parsers of all systems are in this file, so that their tests run anywhere.

// readOutput returns what a program prints, or "" if it is missing or fails.
func readOutput(ctx context.Context, name string, args ...string) string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	out, err := exec.CommandContext(ctx, name, args...).Output()
	if err != nil {
		return ""
	}
	return string(out)
}

// parseLines maps the first submatch of each match to the second.
func parseLines(pattern, text string) map[string]string {
	values := map[string]string{}
	for _, match := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(text, -1) {
		values[match[1]] = strings.Trim(match[2], "' \r")
	}
	return values
}

func splitList(text, separators string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(separators, r) })
}

// parseGNOME reads the output of `gsettings list-recursively org.gnome.system.proxy`.
func parseGNOME(text string) Settings {
	v := parseLines(`^org\.gnome\.system\.proxy\.?(\S* \S+) (.*)$`, text)
	switch v[" mode"] {
	case "auto":
		return Settings{PAC: v[" autoconfig-url"], Discover: v[" autoconfig-url"] == ""}
	case "manual":
		s := Settings{Bypass: splitList(v[" ignore-hosts"], "[]', ")}
		for _, kind := range []struct{ name, scheme string }{{"socks", "socks5"}, {"http", "http"}, {"https", "http"}} {
			if host := v[kind.name+" host"]; host != "" {
				s.Proxy = kind.scheme + "://" + host + ":" + v[kind.name+" port"]
			}
		}
		return s
	}
	return Settings{}
}

// parseKDE reads the file kioslaverc.
func parseKDE(text string) Settings {
	v := parseLines(`^([\w ]+)(?:\[\$\w+\])?=(.*)$`, text)
	switch v["ProxyType"] {
	case "1":
		return Settings{Proxy: strings.Replace(v["httpsProxy"], " ", ":", 1), Bypass: splitList(v["NoProxyFor"], ", ")}
	case "2":
		return Settings{PAC: v["Proxy Config Script"]}
	}
	return Settings{Discover: v["ProxyType"] == "3"}
}

// parseMacOS reads the output of `scutil --proxy`.
func parseMacOS(text string) Settings {
	text, _, _ = strings.Cut(text, "__SCOPED__") // the settings of single interfaces
	v := parseLines(`^ *([A-Z]\w+) : (.*)$`, text)
	s := Settings{Discover: v["ProxyAutoDiscoveryEnable"] == "1"}
	if v["ProxyAutoConfigEnable"] == "1" {
		s.PAC = v["ProxyAutoConfigURLString"]
	}
	if v["HTTPSEnable"] == "1" {
		s.Proxy = v["HTTPSProxy"] + ":" + v["HTTPSPort"]
	} else if v["SOCKSEnable"] == "1" {
		s.Proxy = "socks5://" + v["SOCKSProxy"] + ":" + v["SOCKSPort"]
	}
	for _, match := range regexp.MustCompile(`(?m)^ *\d+ : (\S+)`).FindAllStringSubmatch(text, -1) {
		s.Bypass = append(s.Bypass, match[1])
	}
	if v["ExcludeSimpleHostnames"] == "1" {
		s.Bypass = append(s.Bypass, "<local>")
	}
	return s
}

// parseWindows reads the fields of WINHTTP_CURRENT_USER_IE_PROXY_CONFIG. The proxy is "host:port",
// or a list such as "http=a:80;https=b:80".
func parseWindows(discover bool, pac, proxies, bypass string) Settings {
	s := Settings{Discover: discover, PAC: pac, Bypass: splitList(bypass, "; ")}
	for _, entry := range splitList(proxies, "; ") {
		if scheme, address, found := strings.Cut(entry, "="); !found {
			s.Proxy = entry
		} else if scheme == "https" {
			s.Proxy = address
		}
	}
	return s
}
