package doctor

import (
	"net"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// ExamineRelay is [Examine] for a process that serves only TURN.
func ExamineRelay(cfg Config) []Line {
	var lines report
	turn, server := cfg.Config.TURN, cfg.Config.Server
	now, synchronized, clockErr := cfg.Machine.Clock()
	lines.add("clock", clock(now, synchronized, clockErr))
	lines.add("data folder", dataFolder(cfg))
	for _, port := range []struct {
		key, datagram, stream string
		addresses             []string
	}{
		{"turn.listen", "udp", "tcp", []string{turn.Listen}},
		{"turn.additional_listen", "udp", "tcp", turn.AdditionalListen},
		{"turn.tls_listen", "dtls", "tls", []string{turn.TLSListen}},
		{"turn.additional_tls_listen", "dtls", "tls", turn.AdditionalTLSListen},
	} {
		for _, address := range port.addresses {
			if turn.ListensOnFloating(address) {
				continue // another machine may have it
			}
			if address != "" && turn.Serves(port.datagram) {
				lines.add(port.datagram+" port", describePort(cfg, address, port.key, "ss -lunp", tryListenUDP(address)))
			}
			if address != "" && turn.Serves(port.stream) {
				lines.add(port.stream+" port", tcpPort(cfg, address, port.key))
			}
		}
	}
	admin := tcpPort(cfg, server.AdminListen, "server.admin_listen")
	if admin.Status == Fail { // only --admin opens it
		admin.Status = Warn
	}
	lines.add("admin port", admin, adminScope(server))
	cfg.Config.Media.BindAddress = "" // a relay has no media port
	for _, f := range turn.ListFloating() {
		cfg.Config.Media.PublicAddresses = slices.Concat(cfg.Config.Media.PublicAddresses, []string{f.String() + " (floating)"})
	}
	floating := hostaddr.ListLocal(turn.ListFloating()) // their holder has them on an interface too
	lines.add("addresses", addresses(cfg, "for clients outside this network, forward the TURN ports and the relayed ports", floating...)...)
	if turn.ServesTLS() {
		lines.add("certificate", checkRelayCertificate(cfg, now)...)
	}
	lines.add("open files", checkOpenFiles(cfg, 2*turn.Allocations, "turn.allocations")) // a relayed port and a connection for each
	lines.add("turn engine", turnEngine(cfg.Engine))
	lines.add("turn firewall", describeFirewallBypass(cfg.Engine))
	return lines
}

// checkRelayCertificate warns of a self-signed certificate, because a user cannot accept one for TURN.
func checkRelayCertificate(cfg Config, now time.Time) []Line {
	lines := certificate(cfg, now)
	if cfg.Config.TLS.CertFile != "" || lines[0].Status != OK {
		return lines
	}
	return []Line{{
		Status: Warn, Found: "self-signed, so browsers cannot use turns: URLs",
		Do: `set tls.cert_file and tls.key_file, or server.url and acme.mode = "on"`,
	}}
}

func tryListenUDP(address string) error {
	conn, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}
