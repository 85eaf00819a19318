package turntest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// writeCertificate returns the table [tls] for a certificate of 90 days that ends at a time.
func writeCertificate(t *testing.T, notAfter time.Time) string {
	key := must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	template := &x509.Certificate{NotBefore: notAfter.AddDate(0, 0, -90), NotAfter: notAfter, DNSNames: []string{"turn.test"}}
	write := func(kind string, der []byte) string {
		return lab.WriteFile(t, "file.pem", string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
	}
	return fmt.Sprintf("[tls]\ncert_file = %q\nkey_file = %q\n",
		write("CERTIFICATE", must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t)),
		write("PRIVATE KEY", must.Get(x509.MarshalPKCS8PrivateKey(key))(t)))
}

func TestRelayReportsItsCertificate(t *testing.T) {
	soon := time.Now().Add(72 * time.Hour)
	r := newTopology(t).operate("sotto-turn serve --admin", relayConfig+writeCertificate(t, soon))
	r.awaitPage("/readyz?strict", 200, "advice certificate_warning")
	r.waitForLog(`level=WARN msg="advice applies" advice=certificate_warning`)
	r.awaitPage("/metrics", 200, fmt.Sprintf("\nsotto_certificate_expiry_timestamp_seconds %g\n", float64(soon.Unix())))
	r.expectOutput("doctor", 0, "warn certificate expires on")

	r.reload(relayConfig+writeCertificate(t, time.Now().Add(-time.Hour)), "configuration reloaded")
	r.awaitPage("/readyz?strict", 503, "fault certificate_invalid")
	r.awaitPage("/readyz", 200, "degraded") // UDP and TCP still work
	r.awaitPage("/metrics", 200, `sotto_fault{fault="certificate_invalid"} 1`)
	r.expectOutput("doctor", 1, "fail certificate expired on")

	r.reload(relayConfig+writeCertificate(t, soon.AddDate(0, 2, 0)), "configuration reloaded")
	r.awaitPage("/readyz?strict", 200, "ok")
	r.awaitPage("/metrics", 200, "\nsotto_memory_limit_bytes ")
}

func TestRelayWithoutItsAddressIsNotReady(t *testing.T) {
	r := newTopology(t).operate("sotto-turn serve --admin", relayConfig+"relay_addresses = ['198.18.0.77']\n")
	r.awaitPage("/readyz", 503, "fault relay_address_missing")
	r.expectOutput("doctor", 1, "fail relay address this machine does not have 198.18.0.77")
	r.dial("udp", server, "ann").Expect(508, stun.MethodAllocate, UDP)

	r.server.IP("address add 198.18.0.77/24 dev eth0")
	r.awaitPage("/readyz", 200, "ok")
	r.dial("udp", server, "ann").Allocate(UDP)
}

func TestDoctorOfRelay(t *testing.T) {
	for command, stoppedDoctor := range map[string]string{"sotto-turn serve": "doctor", "sotto turn": "doctor --turn"} {
		t.Run(command, func(t *testing.T) {
			r := newTopology(t).operate(command, relayConfig)
			out := r.expectOutput("doctor", 0, "udp port :3478 is in use by the running server", "warn certificate self-signed", "start it with --admin")
			if strings.Contains(out, "media port") || strings.Contains(out, "backups") {
				t.Errorf("checks of the appliance: %s", out)
			}
			must.Succeed(t, r.process.Stop())
			r.expectOutput(stoppedDoctor, 0, "udp port :3478 is free", "tls port :5349 is free", "turn engine")
			r.listenUDP(r.server, server)
			r.expectOutput(stoppedDoctor, 1, "fail udp port :3478", "ss -lunp")
		})
	}
}

// HAProxy ends a check with a reset, after a header with the command LOCAL or without any data.
func TestProxyHealthChecksAreSilent(t *testing.T) {
	r := newTopology(t).operate("sotto-turn serve --admin", relayConfig+"trusted_proxies = ['"+clientIP+"/32']\n")
	const local = "\r\n\r\n\x00\r\nQUIT\n\x20\x00\x00\x00"
	probe := func(address, data string, linger int) {
		conn := must.Get(r.tryDial(r.clients, "tcp", address))(t).(*net.TCPConn)
		must.Get(conn.Write([]byte(data)))(t)
		must.Succeed(t, conn.SetLinger(linger), conn.Close())
	}
	for _, address := range []string{server, serverIP + ":5349"} {
		for _, data := range []string{local, ""} {
			probe(address, data, 0)
			probe(address, data, -1)
		}
	}
	probe(serverIP+":5349", local+"GET / HTTP/1.1\r\n\r\n", -1) // this one is a failure
	r.waitForLog("does not look like a TLS handshake")
	r.awaitPage("/metrics", 200, "\nsotto_turn_connections 0\n")
	if failed, refused := r.readMetric("sotto_turn_dropped_failed_handshakes_total"), r.readMetric("sotto_turn_proxy_refused_total"); failed != 1 || refused != 0 {
		t.Errorf("%d failed handshakes and %d refused connections, want 1 and 0", failed, refused)
	}
	if strings.Count(r.log(), "refused") != 1 {
		t.Error(r.log())
	}
}
