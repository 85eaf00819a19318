package relaysetup

import (
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
)

// endpoint is a TURN URL without its host (RFC 7065 §3.1).
type endpoint struct{ scheme, port, transport string }

func (e endpoint) formatURL(host string) string {
	return fmt.Sprintf("%s:%s:%s?transport=%s", e.scheme, host, e.port, e.transport)
}

// formatTestCommand returns the command that tests the URLs which applications get.
func formatTestCommand(host string, endpoints []endpoint, hasSecret bool) string {
	words := []string{"sotto-turn test", "--user NAME --password-file password.txt"}
	if hasSecret {
		words[1] = "--secret-file secret.txt"
	}
	for _, e := range endpoints {
		words = append(words, "'"+e.formatURL(bracketHost(host))+"'")
	}
	return strings.Join(words, " ")
}

// listEndpoints omits DTLS, which browsers do not use.
func listEndpoints(t config.TURN, hasCertificate bool) (endpoints []endpoint) {
	_, port, _ := net.SplitHostPort(t.Listen) // it has been validated
	for _, transport := range []string{"udp", "tcp"} {
		if t.Serves(transport) {
			endpoints = append(endpoints, endpoint{"turn", port, transport})
		}
	}
	if port := findTLSPort(t); port != "" && hasCertificate {
		endpoints = append(endpoints, endpoint{"turns", port, "tcp"})
	}
	return endpoints
}

// findTLSPort returns "" if TLS is off.
func findTLSPort(t config.TURN) (port string) {
	switch {
	case !t.Serves("tls"):
	case t.TLSListen != "":
		_, port, _ = net.SplitHostPort(t.TLSListen)
	case t.DetectTLS:
		_, port, _ = net.SplitHostPort(t.Listen)
	}
	return port
}

// formatSettings returns the lines for one application, or for all if none is named.
func formatSettings(application, host, secret string, endpoints []endpoint) string {
	var text strings.Builder
	for _, a := range []struct {
		name  string
		write func(w io.Writer, host, secret string, endpoints []endpoint)
	}{{"synapse", writeSynapse}, {"nextcloud", writeNextcloud}, {"jitsi", writeJitsi}} {
		if application == "" || application == a.name {
			text.WriteString("\n")
			a.write(&text, bracketHost(host), secret, endpoints)
		}
	}
	return text.String()
}

func writeSynapse(w io.Writer, host, secret string, endpoints []endpoint) {
	fmt.Fprintln(w, "# Synapse: put this into homeserver.yaml, and restart Synapse.\nturn_uris:")
	for _, e := range endpoints {
		fmt.Fprintf(w, "  - %q\n", e.formatURL(host))
	}
	fmt.Fprintf(w, "turn_shared_secret: %q\nturn_user_lifetime: 86400000\n", secret)
}

func writeNextcloud(w io.Writer, host, secret string, endpoints []endpoint) {
	const occ = "sudo -u www-data php occ"
	fmt.Fprintln(w, "# Nextcloud Talk: run this in Nextcloud's directory.")
	var servers []endpoint
	for _, e := range endpoints {
		if e.transport == "udp" {
			fmt.Fprintf(w, "%s talk:stun:add '%s:%s'\n", occ, host, e.port)
		}
		if len(servers) > 0 && servers[0].scheme == e.scheme {
			servers[0].transport += "," + e.transport
		} else {
			servers = append(servers, e)
		}
	}
	for _, e := range servers {
		fmt.Fprintf(w, "%s talk:turn:add %s '%s:%s' %s --secret='%s'\n", occ, e.scheme, host, e.port, e.transport, strings.ReplaceAll(secret, "'", `'\''`))
	}
}

func writeJitsi(w io.Writer, host, secret string, endpoints []endpoint) {
	fmt.Fprintln(w, "-- Jitsi: replace these two settings in your site's file in /etc/prosody/conf.avail, and restart Prosody.")
	fmt.Fprintf(w, "external_service_secret = \"%s\"\nexternal_services = {\n", strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace(secret))
	for _, e := range endpoints {
		if e.transport == "udp" {
			fmt.Fprintf(w, "  { type = \"stun\", host = %q, port = %s },\n", host, e.port)
		}
		fmt.Fprintf(w, "  { type = %q, host = %q, port = %s, transport = %q, secret = true, ttl = 86400, algorithm = \"turn\" },\n", e.scheme, host, e.port, e.transport)
	}
	fmt.Fprintln(w, "}")
}
