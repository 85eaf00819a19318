package history

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/outbox"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

var operator = adminaccess.Principal{Roles: []string{adminaccess.Operator}}

var (
	rooms        = id.NewRooms([32]byte{1})
	insertOrigin = Domain.Query(`INSERT INTO room_origin (room, guarded, organization) VALUES (?, 0, 'other.example')`)
)

// withNodes runs a test with two nodes that share a database and settings.
func withNodes(t *testing.T, test func(t *testing.T, n1, n2 *History, settings *config.History)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db, settings := storetest.Open(t, e.Fresh(t), signaling.Domain, outbox.Domain, activity.Domain, Domain), config.History{KeepDays: 30}
		audit := activity.New(activity.Config{Store: db})
		defer audit.Close()
		open := func(node string) *History {
			return Open(Config{
				Settings: func() config.History { return settings }, Node: node, Organization: "example.org", RoomIDs: rooms, Store: db, Database: store.NewMonitor(db),
				Accounts: issuer.NewStatuses(), Activity: audit, Log: slog.New(slog.DiscardHandler), Metrics: obs.NewMetrics("test"),
			})
		}
		test(t, open("n1"), open("n2"), &settings)
	})
}

func measure(path sfu.PathQuality) sfu.EndpointInfo {
	path.Transport = "udp"
	return sfu.EndpointInfo{State: sfu.StateConnected, RoundTripNS: 20e6, Quality: sfu.EndpointQuality{Score: 4.5, UplinkBitrate: 64_000, Path: path}}
}

func describe(name string, joined time.Time) signaling.ParticipantInfo {
	return signaling.ParticipantInfo{Participant: wire.Participant{ID: "p_" + name, Name: name, Tracks: make([]wire.Track, 1)}, Account: "u_" + name, Joined: joined}
}

// attend reports a participant that stayed for ten minutes, and stores it.
func attend(t *testing.T, h *History, room, name string, joined time.Time) {
	const stay = 10 * time.Minute
	h.Witness(signaling.LifeEvent{
		Type: signaling.ParticipantLeft, Room: room, Who: signaling.Person{ID: "p_" + name, Name: name, Account: "u_" + name}, At: joined.Add(stay), For: stay,
	})
	flush(t, h)
}

func flush(t *testing.T, h *History) {
	must.Succeed(t, h.write(t.Context(), time.Now(), h.tracker.listDue(time.Now(), true)))
}

func listNamesOf(t *testing.T, h *History, q adminops.HistoryQuery) (names string) {
	for q.Limit = 1; ; {
		page := must.Get(h.ListMeetings(t.Context(), operator, q))(t)
		for _, m := range page.Meetings {
			names += fmt.Sprint(m.Names)
		}
		if q.Cursor = page.Next; q.Cursor == "" {
			return names
		}
	}
}

func TestATakeoverDuringAnOutageLeavesOneRecord(t *testing.T) {
	withNodes(t, func(t *testing.T, n1, n2 *History, _ *config.History) {
		room, start := rooms.New(), time.Now().Add(-time.Hour)
		for i := range 60 {
			at := start.Add(time.Duration(i) * sampleInterval)
			n1.tracker.addSample(at, room, "", describe("ann", start), measure(sfu.PathQuality{}))
			n2.tracker.addSample(at.Add(5*time.Minute), room, "", describe("ann", start), measure(sfu.PathQuality{UplinkLoss: 0.1}))
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if n1.write(ended, time.Now(), n1.tracker.listDue(time.Now(), true)) == nil {
			t.Fatal("the write did not fail")
		}
		attend(t, n2, room, "ann", start)
		flush(t, n1)

		meetings := must.Get(n1.ListMeetings(t.Context(), operator, adminops.HistoryQuery{Limit: 9, Issues: true}))(t).Meetings
		if len(meetings) != 1 || meetings[0].Participants != 1 || meetings[0].Affected != 1 || meetings[0].Running {
			t.Fatalf("%+v", meetings)
		}
		p := must.Get(n1.GetMeeting(t.Context(), operator, meetings[0].ID))(t).Participants[0]
		if fmt.Sprint(p.Findings) != "[{uplinkLoss 300 0.1}]" || p.End != "leave" || p.Mean.UplinkLoss != 0.05 || len(p.Paths) != 2 || p.Paths[1].Node != "n2" {
			t.Errorf("%+v", p)
		}
		points := must.Get(n1.GetSeries(t.Context(), operator, meetings[0].ID, p.ID))(t).Points
		if len(points) != 120 || points[59].UplinkLoss != 0 || points[59].UplinkBitrate != 64_000 || points[60].UplinkLoss != 0.1 {
			t.Errorf("%+v", points)
		}
		if flush(t, n1); len(n1.tracker.segments)+len(n1.tracker.meetings) != 0 {
			t.Error("the previous owner has not forgotten the meeting")
		}
	})
}

func TestTheListAndTheReportRateTheWholeStay(t *testing.T) {
	withNodes(t, func(t *testing.T, n1, n2 *History, _ *config.History) {
		for _, c := range []struct {
			limited, total [2]int // samples, before and after a restart
			rating         string
			affected       int
		}{
			{[2]int{4, 4}, [2]int{10, 10}, "fair", 1},
			{[2]int{6, 0}, [2]int{6, 100}, "good", 0},
		} {
			room, start := rooms.New(), time.Now().Add(-time.Hour)
			at := start
			for i, node := range []*History{n1, n2} {
				for sample := range c.total[i] {
					at = at.Add(sampleInterval)
					node.tracker.addSample(at, room, "", describe("ann", start), measure(sfu.PathQuality{DownlinkLimited: sample < c.limited[i]}))
				}
				flush(t, node)
			}
			meeting := must.Get(n1.ListMeetings(t.Context(), operator, adminops.HistoryQuery{Limit: 9, Search: room}))(t).Meetings[0]
			withIssues := must.Get(n1.ListMeetings(t.Context(), operator, adminops.HistoryQuery{Limit: 9, Search: room, Issues: true}))(t).Meetings
			rating := must.Get(n1.GetMeeting(t.Context(), operator, meeting.ID))(t).Participants[0].Rating
			if rating != c.rating || meeting.Affected != c.affected || len(withIssues) != c.affected {
				t.Errorf("%+v: rated %s, with %d affected and %d meetings with issues", c, rating, meeting.Affected, len(withIssues))
			}
		}
	})
}

func TestSearchErasureAndRetention(t *testing.T) {
	withNodes(t, func(t *testing.T, h, _ *History, settings *config.History) {
		room, now := rooms.New(), time.Now()
		attend(t, h, room, "Émile", now.AddDate(0, 0, -31))
		attend(t, h, room, "ann", now.Add(-3*time.Hour))
		attend(t, h, room, "bob", now.Add(-3*time.Hour+time.Minute))
		attend(t, h, rooms.New(), "cy", now.Add(-time.Hour))
		expect := func(q adminops.HistoryQuery, want string) {
			t.Helper()
			if got := listNamesOf(t, h, q); got != want {
				t.Errorf("%+v: %s, want %s", q, got, want)
			}
		}
		for text, want := range map[string]string{
			"": "[cy][ann bob][Émile]", "éMI": "[Émile]", "ＢＯＢ": "[ann bob]", "u_cy": "[cy]", "%": "", "x\x00\xff": "", room[:25]: "",
			id.FormatReference(room): "[ann bob][Émile]", "https://example.org/m/" + room + "#e2ee=required": "[ann bob][Émile]",
		} {
			expect(adminops.HistoryQuery{Search: text}, want)
		}
		expect(adminops.HistoryQuery{Since: now.Add(-175 * time.Minute), Until: now.Add(-2 * time.Hour)}, "[ann bob]")
		expect(adminops.HistoryQuery{Issues: true}, "")

		h.cfg.Accounts.Apply(issuer.StatusPage{Accounts: []issuer.AccountStatus{{ID: "u_bob", Digest: issuer.DigestAccountID("u_bob"), State: issuer.AccountGone}}})
		must.Succeed(t, h.prune(t.Context(), now, 9))
		expect(adminops.HistoryQuery{}, "[cy][ann]")
		expect(adminops.HistoryQuery{Search: "u_bob"}, "")
		must.Succeed(t, h.prune(t.Context(), now, 2))
		expect(adminops.HistoryQuery{}, "[cy]")
		settings.KeepDays = 0
		must.Succeed(t, h.prune(t.Context(), now, 9))
		attend(t, h, room, "dee", now)
		expect(adminops.HistoryQuery{}, "")
	})
}

// RT4: only the meetings of the organization that has chosen it are shared, and only with its current partner.
func TestSharingFollowsTheChoice(t *testing.T) {
	withNodes(t, func(t *testing.T, h, _ *History, settings *config.History) {
		foreign := rooms.New()
		must.Succeed(t, h.cfg.Store.Update(t.Context(), func(tx *store.Tx) error { _, err := tx.Exec(insertOrigin, foreign); return err }))
		settings.PartnerURL, settings.PartnerSecret = "https://partner.example/", "whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD"
		attend(t, h, rooms.New(), "before", time.Now())
		settings.ShareQuality = true
		attend(t, h, foreign, "foreign", time.Now())
		attend(t, h, rooms.New(), "shared", time.Now())
		if got := must.Get(h.GetSharing(t.Context()))(t); got.Queued != 1 {
			t.Errorf("%+v", got)
		}
		must.Succeed(t, h.partner.discardWithdrawn(t.Context()))
		queue, chosen := hashText(settings.PartnerURL), *settings
		must.Get(h.partner.resolveEndpoint(t.Context(), queue))(t)
		for _, change := range []func(){func() { settings.ShareQuality = false }, func() { settings.PartnerURL += "next" }} {
			*settings = chosen
			change()
			if _, err := h.partner.resolveEndpoint(t.Context(), queue); err == nil {
				t.Errorf("%+v: the queue is still delivered", settings)
			}
		}
		must.Succeed(t, h.partner.discardWithdrawn(t.Context()))
		if *settings = chosen; must.Get(h.GetSharing(t.Context()))(t).Queued != 0 {
			t.Error("a withdrawn report returns with its partner")
		}
		meeting := must.Get(h.ListMeetings(t.Context(), operator, adminops.HistoryQuery{Search: "foreign", Limit: 1}))(t).Meetings[0].ID
		must.Succeed(t, h.cfg.Store.View(t.Context(), func(tx *store.Tx) error {
			found, err := readMeetings(tx, getMeeting, "example.org", meeting)
			if len(found) > 0 {
				t.Error("an administrator sees the meeting of another organization")
			}
			return err
		}))
	})
}

func TestALargeMeetingHasBoundedWrites(t *testing.T) {
	tracker, start := newTracker("n1"), time.Now()
	for round := range 36 {
		now := start.Add(time.Duration(round) * sampleInterval)
		for i := range 1000 {
			tracker.addSample(now, "room", "", describe(fmt.Sprint(i), start), measure(sfu.PathQuality{}))
		}
		due := tracker.listDue(now, false)
		if tracker.markWritten(now, due); len(due) > minRoundRows {
			t.Fatalf("%d rows in a round", len(due))
		}
		for _, s := range tracker.segments {
			if now.Sub(start) > maxWriteDelay && now.Sub(s.writtenAt) > maxWriteDelay {
				t.Fatalf("%s was last written %v ago", s.name, now.Sub(s.writtenAt))
			}
		}
	}
	for i := range maxTracked - len(tracker.segments) + 5 {
		tracker.addEvent(signaling.LifeEvent{Type: signaling.ParticipantLeft, Room: fmt.Sprint(i), Who: signaling.Person{ID: fmt.Sprint("p_", i)}, At: start})
	}
	if got := must.Get(tracker.readStats())(t); got.Tracked != maxTracked || got.Dropped != 5 {
		t.Errorf("%+v", got)
	}
}

func TestALongSeriesKeepsItsWorstMoment(t *testing.T) {
	var s series
	s.add(time.Hour, newPoint(measure(sfu.PathQuality{DownlinkLoss: 0.4})))
	for at := time.Duration(0); at < 48*time.Hour; at += sampleInterval {
		s.add(at, newPoint(measure(sfu.PathQuality{})))
	}
	if p := s.points[time.Hour/s.getStep()].describe(); len(s.encode()) > 3300 || p.DownlinkLoss != 0.4 || p.UplinkBitrate != 64_000 {
		t.Errorf("%d bytes, %+v", len(s.encode()), p)
	}
}

func TestDiagnosis(t *testing.T) {
	distant, degraded := measure(sfu.PathQuality{}), measure(sfu.PathQuality{DownlinkJitter: time.Second})
	distant.RoundTripNS, degraded.Quality.Score = 600e6, 2
	samples := map[rune]sfu.EndpointInfo{
		'.': measure(sfu.PathQuality{}), 'd': measure(sfu.PathQuality{DownlinkLoss: 0.2}), 'j': measure(sfu.PathQuality{UplinkJitter: 80e6}),
		'b': measure(sfu.PathQuality{DownlinkLimited: true}), 'r': distant, 'o': degraded, '_': {}, 'x': {State: sfu.StateClosed},
	}
	for call, want := range map[string]string{
		"_bb..d...x": "good[]",
		"_":          "unknown[]",
		"____":       "poor[{unconnected 20 0}]",
		"...._.....": "fair[{interrupted 5 0}]",
		"..dd.rrr..": "poor[{latency 15 0.6} {downlinkLoss 10 0.2}]",
		"..jj......": "fair[{jitter 10 0.08}]",
		"bbbbbbbb":   "fair[{downlinkLimited 40 0}]",
		"oooo":       "good[{others 20 0}]",
	} {
		tracker, now := newTracker("n1"), time.Now()
		for _, sample := range call {
			tracker.addSample(now, "room", "", describe("ann", now), samples[sample])
		}
		if got := fmt.Sprint(tracker.listDue(now, true)[0].summary.diagnose()); got != want {
			t.Errorf("%s: %s, want %s", call, got, want)
		}
	}
}

func FuzzDecodeSeries(f *testing.F) {
	f.Add([]byte{0})
	f.Add((&series{scale: maxScale, points: make([]point, maxPoints)}).encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := decodeSeries(data)
		if new(series).merge(s); err == nil && !bytes.Equal(s.encode(), data) {
			t.Error("the series changed")
		}
	})
}
