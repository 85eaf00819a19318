//go:build linux

package siptest

import (
	"fmt"
	"net"
	"os/exec"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// PBXAddress is where the phones of an office reach its PBX, over UDP.
const PBXAddress = officeHost + ":5060"

const pbxConfig = `#!KAMAILIO
debug=1
log_stderror=yes
children=1
tcp_children=1
auto_aliases=no
enable_tls=yes
listen=udp:%[1]s:5060
listen=tls:%[1]s:5061 advertise "%[2]s":5061
alias="%[2]s:5061"
loadmodule "tls.so"
loadmodule "tm.so"
loadmodule "sl.so"
loadmodule "rr.so"
loadmodule "pv.so"
loadmodule "textops.so"
loadmodule "siputils.so"
loadmodule "xlog.so"
loadmodule "usrloc.so"
loadmodule "registrar.so"
loadmodule "rtpengine.so"
modparam("tls", "certificate", "%[4]s")
modparam("tls", "private_key", "%[5]s")
modparam("tls", "ca_list", "%[4]s")
modparam("tls", "verify_certificate", 1)
modparam("tls", "tls_method", "TLSv1.2+")
modparam("rtpengine", "rtpengine_sock", "udp:127.0.0.1:2223")
request_route {
  xlog("L_NOTICE", "pbx: $rm $ru over $pr\n");
  if (is_method("CANCEL")) { if (t_check_trans()) t_relay(); exit; }
  if (!is_method("ACK")) t_check_trans();
  if (has_totag()) {
    if (!loose_route() && !t_check_trans()) exit;
  } else {
    if (is_method("OPTIONS")) { sl_send_reply("200", "OK"); exit; }
    if (is_method("REGISTER")) { save("location"); exit; }
    record_route();
    if ($pr != "tls") $ru = "sip:" + $rU + "@%[3]s:5061;transport=tls";
    else if (!lookup("location")) { sl_send_reply("404", "Not Found"); exit; }
  }
  route(MEDIA);
  t_on_reply("REPLY");
  t_relay();
}
onreply_route[REPLY] { route(MEDIA); }
route[MEDIA] {
  if (!has_body("application/sdp")) return;
  if ($pr == "tls") rtpengine_manage("RTP/AVP replace-origin replace-session-connection ICE=remove rtcp-mux-demux");
  else rtpengine_manage("RTP/SAVP replace-origin replace-session-connection ICE=remove");
}
`

// StartPBX starts Kamailio and rtpengine as PBXName. They convert between UDP and RTP toward the
// phones, and TLS and SRTP toward GatewayName. Their SDP has the private address.
func (o *Office) StartPBX(t testing.TB, certificate Certificate) {
	t.Helper()
	kamailio, rtpengine, dir := suite.RequireTool(t, "kamailio"), suite.RequireTool(t, "rtpengine"), t.TempDir()
	relay := o.startProcess(t, exec.Command(rtpengine, "--config-file=none", "--foreground", "--log-stderr", "--table=-1", "--num-threads=2",
		"--interface="+officeHost, "--listen-ng=127.0.0.1:2223", "--port-min=24000", "--port-max=24999"))
	t.Cleanup(relay.Kill)
	relay.AwaitOutput(t, "Startup complete")
	config := lab.WriteFile(t, "kamailio.cfg", fmt.Sprintf(pbxConfig, officeHost, PBXName, GatewayName, certificate.CertFile, certificate.KeyFile))
	proxy := o.startProcess(t, exec.Command(kamailio, "-DD", "-E", "--atexit=no", "-f", config, "-Y", dir, "-w", dir))
	must.WaitFor(t, "Kamailio to listen", func() bool {
		if proxy.Exited() {
			t.Fatal("Kamailio has exited")
		}
		conn, err := net.Dial("tcp", o.PublicAddress+":5061")
		return err == nil && conn.Close() == nil
	})
}
