package overloadtest

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Eight waiting hosts fill one shard's expected sessions, so the ninth meeting starts on the other.
// All turn out to be calls of two. Moving them is no load shedding, and so does not depend on that setting.
func TestSmallMeetingsThatStartTogetherEndOnOneShard(t *testing.T) {
	suite.Require(t, suite.Media)
	a := appliancelab.Start(t, lab.Config{TOML: "media = {shards = 2, shed_load = false}"})
	n := &limitedNode{Node: a.Node, t: t, url: a.URL}
	countSessions := func(shard string) float64 {
		return n.readMetric(`sotto_sfu_shards_sessions{shard="` + shard + `"}`)
	}
	var rooms []string
	for range 8 {
		rooms = append(rooms, n.createRoom())
		must.Get(n.join(rooms[len(rooms)-1], probe.Config{NoVideo: true}))(t)
	}
	var audio audioCounter
	audio.startMeeting(n, n.createRoom())
	if first, second := countSessions("0"), countSessions("1"); first != 8 || second != 2 {
		t.Fatalf("the meetings start with %v and %v sessions on the shards", first, second)
	}
	var guests []*probe.Participant
	for _, room := range rooms {
		guests = append(guests, must.Get(n.join(room, probe.Config{NoVideo: true}))(t))
	}

	must.WaitFor(t, "all sessions on one shard", func() bool { return countSessions("0") == 18 })
	since := time.Now()
	audio.awaitFrames(t, 250)
	if lost := audio.expected.Load() - audio.received.Load(); lost > 1 { // the counters are read one after the other
		t.Errorf("the moved meeting lost %d audio frames", lost)
	}
	for _, guest := range guests {
		must.Succeed(t, guest.CheckMedia(1, since))
	}
	if moved := n.readMetric("sotto_sfu_placement_moved_total"); moved != 2 {
		t.Errorf("%v sessions moved, want the 2 of the ninth meeting", moved)
	}
}
