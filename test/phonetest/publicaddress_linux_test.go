package phonetest

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// inviteFrom calls a number from a local address, and returns the final response.
func inviteFrom(t *testing.T, local string, a *siptest.Appliance, number string) string {
	conn := must.Get((&net.Dialer{LocalAddr: &net.UDPAddr{IP: net.ParseIP(local)}}).Dial("udp", a.SIP))(t)
	defer conn.Close()
	must.Succeed(t, conn.SetDeadline(time.Now().Add(must.Timeout)))
	offer := fmt.Sprintf("v=0\r\no=- 1 1 IN IP4 %s\r\ns=-\r\nc=IN IP4 %[1]s\r\nt=0 0\r\nm=audio 40000 RTP/AVP 0\r\n", local)
	must.Get(fmt.Fprintf(conn, "INVITE sip:%s@%s SIP/2.0\r\nVia: SIP/2.0/UDP %s;branch=z9hG4bK1\r\nMax-Forwards: 70\r\n"+
		"From: <sip:ann@%[3]s>;tag=1\r\nTo: <sip:%[1]s@%[2]s>\r\nCall-ID: 1\r\nCSeq: 1 INVITE\r\nContact: <sip:ann@%[3]s>\r\n"+
		"Content-Type: application/sdp\r\nContent-Length: %d\r\n\r\n%s", number, a.SIP, conn.LocalAddr(), len(offer), offer))(t)
	for buffer := make([]byte, 4096); ; {
		if response := string(buffer[:must.Get(conn.Read(buffer))(t)]); !strings.HasPrefix(response, "SIP/2.0 1") {
			return response
		}
	}
}

func TestGatewayAdvertisesPublicAddressOfMedia(t *testing.T) {
	suite.Require(t, suite.SIP)
	if os.Getenv("SOTTO_OUTER_NETNS") == "" {
		suite.RequireKernel(t, "a network namespace for the test", errors.New("use scripts/isolate/run.sh, as root"))
	}
	a := siptest.StartAppliance(t, "[media]\npublic_addresses = ['198.19.200.1']\n")
	checkContains(t, inviteFrom(t, "198.18.0.1", a, a.NewMeeting(t).Code), "c=IN IP4 198.19.200.1", "198.19.200.1:")
}

func TestShorterRetentionCountsCallRecords(t *testing.T) {
	suite.Require(t, suite.SIP)
	t.Parallel()
	a := siptest.StartAppliance(t, "")
	call := a.NewScript(t, a.NewMeeting(t).Code, "tcp")
	call.Expect(t, 200, "INVITE", call.SDP("sendrecv"))
	call.Ack(t, "")
	call.Expect(t, 200, "BYE", "")
	must.WaitFor(t, "the record of the call", func() bool {
		var all sipapi.CDRCount
		must.Succeed(t, a.Admin(t.Context(), http.MethodGet, "/sip/cdrs/count", nil, &all))
		return all.Count == 1
	})
	var preview adminops.SettingsPreview
	must.Succeed(t, a.Admin(t.Context(), http.MethodPost, "/settings/preview", adminops.SettingsChange{Values: map[string]any{"sip.cdr_keep_days": 1}}, &preview))
	if len(preview.Deletions) != 1 || preview.Deletions[0].Count != 0 {
		t.Errorf("with a call of today: %+v", preview)
	}
}
