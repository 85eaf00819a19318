package provision

import (
	"fmt"
	"io"
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOpenedAdminListenerIsRestricted(t *testing.T) {
	for want, allowed := range map[string][]string{
		"[10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 fc00::/7 127.0.0.0/16]": nil,
		"<nil>": {"192.0.2.1"}, // the operator's own list stays
	} {
		var l Layout
		l.Config.Server.AdminListen, l.Config.Server.AdminAllow = "127.0.0.1:0", allowed
		p, doc := &machinePlan{node: Node{Out: io.Discard}}, parseDocument(t, "")
		p.machine.Addr = netip.MustParseAddr("127.0.0.2")
		must.Succeed(t, p.openHealthChecks(l, doc))
		if got := fmt.Sprint(doc.Get("server.admin_allow")); got != want || doc.Get("server.admin_listen") != "127.0.0.2:0" {
			t.Errorf("with %q, the file becomes:\n%s", allowed, doc.Bytes())
		}
	}
}
