//go:build linux

package clustertest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// postAsAccount sends an API request of the device's account to one node.
func (d *device) postAsAccount(n *lab.Node, path string, body, into any) error {
	caller := &http.Client{Transport: d.account.Appliance(&nodeTransport{cluster: d.cluster, node: n})}
	response, err := caller.Post(d.cluster.URL+path, "application/json", bytes.NewReader(must.Get(json.Marshal(body))(d.t)))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= http.StatusMultipleChoices {
		return errors.Join(err, fmt.Errorf("%s: %d %s", path, response.StatusCode, text))
	}
	return json.Unmarshal(text, into)
}

// A meeting is scheduled on one node, hosted from another device through another node, handed over,
// and ended after a takeover. Its link then starts the next meeting.
func TestScheduledMeetingIsHostedAndEndedOnAnyNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Services: true})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	must.Succeed(t, lab.WaitForServices(must.Context(t), n1))
	must.Succeed(t, lab.WaitForServices(must.Context(t), n2))
	roots := fetchIdentityRoots(t, cluster, n1)
	laptop := newDevice(t, cluster, roots, n1).signUp()
	var scheduled wire.ScheduledMeeting
	request := wire.ScheduleRequest{Title: "Review", Start: time.Now().AddDate(0, 0, 2).Format("2006-01-02T15:04"), TimeZone: "Asia/Tokyo", Minutes: 30}
	must.Eventually(t, func() error { return laptop.postAsAccount(n1, "/api/v1/schedule", request, &scheduled) })

	phone := newDevice(t, cluster, roots, n2).signIn()
	var token wire.TokenReply
	must.Eventually(t, func() error {
		return phone.postAsAccount(n2, "/api/v1/meetings/"+scheduled.Room+"/token", wire.TokenRequest{}, &token)
	})
	m := newMeeting(t, cluster, wire.Meeting{Room: scheduled.Room})
	organizer := m.join("organizer", withoutVideo, func(_ *meeting, cfg *probe.Config) { cfg.Client.Token = token.Token })
	must.Succeed(t, organizer.SetDoor(must.Context(t), wire.Door{}))
	ann, ben := m.join("ann", withoutVideo), m.join("ben", withoutVideo)
	m.waitForMedia() // a DTLS handshake does not survive a takeover
	must.Succeed(t, client.HandOverAndLeave(must.Context(t), organizer.Client, ann.Participant()))

	killProtectedOwner(t, m)
	must.Succeed(t, client.EndMeeting(must.Context(t), ann.Client))
	must.Eventually(t, func() error {
		if err := ben.Err(); !errors.Is(err, client.ErrEnded) {
			return errors.Join(errors.New("the meeting has not ended for ben"), err)
		}
		return nil
	})
	if later := m.join("later", withoutVideo); len(later.Roster()) != 1 {
		t.Errorf("roster of the next meeting: %+v", later.Roster())
	}
}
