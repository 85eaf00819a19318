//go:build linux

package siptest

import (
	"cmp"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// CarrierAddress is the carrier's IP address. It differs from that of the phones, so that a trunk's
// address list tells them apart.
const CarrierAddress = "127.0.0.2"

// CarrierConfig configures a Kamailio carrier.
type CarrierConfig struct {
	// Gateway and GatewayTLS are the host:port to which the carrier sends calls for numbers that are
	// not registered, over the caller's transport.
	Gateway, GatewayTLS string
	// Certificate enables TLS.
	Certificate Certificate
	// Password, if set, is demanded of the user "sotto" in REGISTER, and of every INVITE whose
	// User-Agent is Sotto.
	Password string
	// Algorithm is the digest algorithm, "MD5" (the default) or "SHA-256".
	Algorithm string
	// Host replaces CarrierAddress.
	Host string
	// OneContact keeps only the latest registration of a user.
	OneContact bool
}

// Carrier is a running Kamailio: a registrar and a record-routing proxy. It answers 486 for the
// number BusyNumber, and logs each request as "carrier: METHOD URI from USER".
type Carrier struct {
	*lab.Process
	// Address is the host:port for UDP and TCP, and TLSAddress the one for TLS.
	Address, TLSAddress string
}

// BusyNumber is a number that the carrier reports as busy.
const BusyNumber = "+14155550186"

const kamailioConfig = `#!KAMAILIO
debug=1
log_stderror=yes
children=1
tcp_children=1
auto_aliases=no
dns=no
rev_dns=no
use_dns_cache=no
tcp_source_ipv4=%[1]s
listen=udp:%[2]s
listen=tcp:%[2]s
%[3]s
loadmodule "tm.so"
loadmodule "sl.so"
loadmodule "rr.so"
loadmodule "pv.so"
loadmodule "textops.so"
loadmodule "siputils.so"
loadmodule "xlog.so"
loadmodule "usrloc.so"
loadmodule "registrar.so"
loadmodule "auth.so"
modparam("auth", "algorithm", "%[4]s")
request_route {
  xlog("L_NOTICE", "carrier: $rm $ru from $fU\n");
  $var(password) = "%[5]s";
  if (is_method("CANCEL")) { if (t_check_trans()) t_relay(); exit; }
  if (has_totag()) {
    if (loose_route() || t_check_trans()) t_relay();
    exit;
  }
  if (is_method("OPTIONS")) { sl_send_reply("200", "OK"); exit; }
  if (is_method("REGISTER")) {
    if ($var(password) != "" && $tU == "sotto" && !pv_www_authenticate("$td", "$var(password)", "0")) {
      www_challenge("$td", "1");
      exit;
    }
    save("location", "%[9]d");
    exit;
  }
  if ($var(password) != "" && $ua =~ "^Sotto") {
    if (!pv_proxy_authenticate("carrier", "$var(password)", "0")) { proxy_challenge("carrier", "1"); exit; }
    consume_credentials();
  }
  if ($rU == "%[6]s") { sl_send_reply("486", "Busy Here"); exit; }
  record_route();
  if (!lookup("location")) {
    if ($ua =~ "^Sotto") { sl_send_reply("404", "Not Found"); exit; }
    if (!lookup("location", "sip:sotto@%[1]s")) {
      if ($pr == "tls") $ru = "sip:" + $rU + "@%[8]s;transport=tls";
      else $ru = "sip:" + $rU + "@%[7]s;transport=" + $pr;
    }
  }
  t_relay();
}
`

const kamailioTLS = `enable_tls=yes
listen=tls:%s
loadmodule "tls.so"
modparam("tls", "certificate", "%s")
modparam("tls", "private_key", "%s")
modparam("tls", "tls_method", "TLSv1.2+")
`

// StartCarrier starts Kamailio.
func StartCarrier(t testing.TB, cfg CarrierConfig) *Carrier {
	t.Helper()
	program := suite.RequireTool(t, "kamailio")
	port, dir := FreePort(t), t.TempDir()
	host, saveFlags := cmp.Or(cfg.Host, CarrierAddress), 0
	if cfg.OneContact {
		saveFlags = 4
	}
	c := &Carrier{Address: fmt.Sprintf("%s:%d", host, port), TLSAddress: fmt.Sprintf("%s:%d", host, port+1)}
	tls := ""
	if cfg.Certificate.CertFile != "" {
		tls = fmt.Sprintf(kamailioTLS, c.TLSAddress, cfg.Certificate.CertFile, cfg.Certificate.KeyFile)
	}
	config := lab.WriteFile(t, filepath.Join(dir, "kamailio.cfg"), fmt.Sprintf(kamailioConfig, host, c.Address, tls,
		cmp.Or(cfg.Algorithm, "MD5"), cfg.Password, BusyNumber, cfg.Gateway, cfg.GatewayTLS, saveFlags))
	c.Process = lab.StartProcess(t, nil, exec.Command(program, "-DD", "-E", "--atexit=no", "-f", config, "-Y", dir, "-w", dir))
	must.WaitFor(t, "Kamailio to listen", func() bool {
		conn, err := net.Dial("tcp", c.Address)
		return err == nil && conn.Close() == nil
	})
	return c
}
