//go:build linux

package clustertest

import (
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// lossyConn drops every fifth datagram in each direction while it is impaired.
type lossyConn struct {
	net.PacketConn
	impaired       atomic.Bool
	sent, received atomic.Int64
}

func (c *lossyConn) WriteTo(p []byte, to net.Addr) (int, error) {
	if c.impaired.Load() && c.sent.Add(1)%5 == 0 {
		return len(p), nil
	}
	return c.PacketConn.WriteTo(p, to)
}

func (c *lossyConn) ReadFrom(p []byte) (n int, from net.Addr, err error) {
	for {
		if n, from, err = c.PacketConn.ReadFrom(p); err != nil || !c.impaired.Load() || c.received.Add(1)%5 != 0 {
			return n, from, err
		}
	}
}

func readAdmin[T any](t *testing.T, n *lab.Node, path string) (out T) {
	t.Helper()
	must.Eventually(t, func() error { return n.Admin(t.Context(), http.MethodGet, path, nil, &out) })
	return out
}

// awaitReport waits until the history has one meeting, whose two participants pass a check.
func awaitReport(t *testing.T, n *lab.Node, check func(first, second adminops.PastParticipant) bool) (report adminops.MeetingReport) {
	t.Helper()
	must.Eventually(t, func() error {
		meetings := readAdmin[adminops.PastMeetings](t, n, "/history").Meetings
		if len(meetings) != 1 {
			return fmt.Errorf("meetings: %+v", meetings)
		}
		report = readAdmin[adminops.MeetingReport](t, n, "/history/"+meetings[0].ID)
		if len(report.Participants) != 2 || !check(report.Participants[0], report.Participants[1]) {
			return fmt.Errorf("report: %+v", report)
		}
		return nil
	})
	return report
}

func hasCause(p adminops.PastParticipant, cause string) bool {
	return slices.ContainsFunc(p.Findings, func(f adminops.QualityFinding) bool { return f.Cause == cause })
}

// The history blames the participant with the bad network, which is on an edge, and
// not the one who only hears it. The record outlasts a database outage and the loss of the owner.
func TestHistoryExplainsABadCall(t *testing.T) {
	suite.Require(t, suite.Operations)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{TOML: "cluster.cascade_threshold = 1"})
	m, link := openMeeting(t, cluster), &lossyConn{PacketConn: must.Get(lab.ListenAsClient())(t)}
	healthy := m.join("Healthy", withoutVideo)
	impaired := m.join("Impaired", withoutVideo, func(_ *meeting, cfg *probe.Config) { cfg.Client.Conn = link })
	m.waitForMedia()
	owner := m.waitUntilProtected()
	survivor := cluster.Others(owner)[0]

	// All loss falls into the outage, which spans three samples.
	cluster.Database.Stop()
	link.impaired.Store(true)
	began := time.Now()
	must.WaitFor(t, "the impaired period", func() bool { return time.Since(began) > 18*time.Second })
	link.impaired.Store(false)
	if logs := ctl(t, survivor, "logs", "--node", owner.Name, "--level", "warn"); !strings.Contains(logs, "meeting history write failed") {
		t.Errorf("the owner's log during the outage:\n%s", logs)
	}
	must.Succeed(t, cluster.Database.Start())
	report := awaitReport(t, survivor, func(_, bad adminops.PastParticipant) bool {
		return hasCause(bad, "uplinkLoss") && hasCause(bad, "downlinkLoss")
	})
	good, bad := report.Participants[0], report.Participants[1]
	if hasCause(good, "uplinkLoss") || hasCause(good, "downlinkLoss") || good.Paths[0].Node != owner.Name || bad.Paths[0].Node == owner.Name {
		t.Errorf("report: %+v", report)
	}
	if storage := readAdmin[adminops.StorageUse](t, survivor, "/storage"); len(storage.Disks) != 3 || storage.DatabaseBytes == 0 {
		t.Errorf("storage: %+v", storage)
	}

	must.Succeed(t, m.waitUntilProtected().Kill())
	m.waitForMedia()
	awaitReport(t, survivor, func(good, _ adminops.PastParticipant) bool { return good.Paths[len(good.Paths)-1].Node != owner.Name })
	m.leave(healthy)
	m.leave(impaired)
	awaitReport(t, survivor, func(good, bad adminops.PastParticipant) bool { return good.End == "leave" && bad.End == "leave" })
	points := readAdmin[adminops.QualitySeries](t, survivor, "/history/"+report.Meeting.ID+"/participants/"+bad.ID).Points
	if !slices.ContainsFunc(points, func(p adminops.QualityPoint) bool {
		return p.UplinkLoss > 0.1 && p.UplinkLoss < 0.3 && p.DownlinkLoss > 0.1 && p.UplinkBitrate > 0 && p.DownlinkBitrate > 0
	}) {
		t.Errorf("series: %+v", points)
	}
	for command, want := range map[string]string{
		"history --search impaired --issues": report.Meeting.ID, "history show " + report.Meeting.ID: "uplinkLoss", "storage": "Disk of " + survivor.Name,
	} {
		if got := ctl(t, survivor, strings.Fields(command)...); !strings.Contains(got, want) {
			t.Errorf("%s lacks %q:\n%s", command, want, got)
		}
	}
}

// RT4: a partner receives quality data only once the administrator has chosen it, and learns no name.
func TestQualityIsSharedByChoice(t *testing.T) {
	suite.Require(t, suite.Operations)
	reports := make(chan string, 10)
	partner := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		reports <- r.Header.Get("Webhook-Signature") + " " + string(body)
	}))
	defer partner.Close()
	roots := lab.WriteFile(t, "roots.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: partner.Certificate().Raw})))
	site := lab.Start(t, lab.Config{SharedURL: true, TOML: fmt.Sprintf("[messaging]\negress_networks = [\"127.0.0.1\"]\negress_roots_file = %q", roots)})
	node, m := site.Nodes[0], openMeeting(t, site)
	ctl(t, node, "settings", "set", "history.partner_url="+partner.URL, "history.partner_secret=whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD")
	early, late := m.join("Early Bird", withoutVideo), m.join("Night Owl", withoutVideo)
	m.leave(early)
	report := awaitReport(t, node, func(early, late adminops.PastParticipant) bool { return early.End != "" && late.Mean.UplinkBitrate > 0 })

	ctl(t, node, "settings", "set", "history.share_quality=true")
	m.leave(late)
	must.WaitFor(t, "a report", func() bool { return len(reports) > 0 })
	got, shared := <-reports, report.Participants[1]
	for text, want := range map[string]int{
		"v1,": 1, `"session"`: 1, shared.JoinedAt.Format(time.RFC3339Nano): 1, `"transport":"udp"`: 1, "Night": 0, shared.ID: 0, m.Room[:11]: 0,
	} {
		if strings.Count(got, text) != want {
			t.Errorf("want %q %d times in %s", text, want, got)
		}
	}
	if audit := ctl(t, node, "activity", "--kind", "admin"); !strings.Contains(audit, "history.share_quality") || !strings.Contains(audit, "quality.shared") {
		t.Errorf("activity log:\n%s", audit)
	}
}
