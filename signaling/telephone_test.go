package signaling

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func (w *world) telephoneToken(c Call) string {
	c.Room = w.room
	text, err := IssueTelephoneToken(w.tokens, c)
	if err != nil {
		w.t.Fatal(err)
	}
	return text
}

// silentTelephony lets every call ring until it is given up.
type silentTelephony struct{ dialIn wire.DialIn }

func (s silentTelephony) DialIn(context.Context) wire.DialIn { return s.dialIn }

func (silentTelephony) Dial(ctx context.Context, _ Call, _ func()) wire.CallState {
	<-ctx.Done()
	return wire.CallFailed
}

func wantCode(t *testing.T, reply wire.Reply, want wire.Code) {
	t.Helper()
	if failure, ok := reply.(*wire.Failure); !ok || failure.Error.Code != want {
		t.Errorf("got %+v, want the error %s", reply, want)
	}
}

func TestDialOutLimits(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host := p.member("Ann", true)
		wantCode(t, host.ask(&wire.Dial{Call: "call-first"}), wire.Forbidden)
		SetTelephony(p.svc, silentTelephony{})
		wantCode(t, host.ask(&wire.Dial{Call: "short"}), wire.BadRequest)
		wantCode(t, host.ask(&wire.Dial{Call: "not base64url"}), wire.BadRequest)
		for round := range maxKeptCalls/maxRingingCalls + 2 {
			id := func(i int) string { return fmt.Sprintf("call-%d-%d", round, i) }
			for i := range maxRingingCalls {
				must[*wire.DialOK](host, &wire.Dial{Call: id(i)})
			}
			wantCode(t, host.ask(&wire.Dial{Call: id(0)}), wire.Conflict)
			wantCode(t, host.ask(&wire.Dial{Call: id(maxRingingCalls)}), wire.TooMany)
			<-time.After(ringTimeout)
			synctest.Wait()
			for range maxRingingCalls {
				if e := see[*wire.CallChanged](host); e.State != wire.CallNoAnswer {
					t.Fatalf("after the timeout: %+v", e)
				}
			}
		}
		if n := len(p.svc.room(p.room).calls.list); n != maxKeptCalls {
			t.Errorf("%d calls are kept", n)
		}
	})
}

func TestTelephonesMoveWithTheMeeting(t *testing.T) {
	knock := func(p *nodePair) string {
		return must[*wire.KnockOK](p.connect(), &wire.Knock{Version: 1, Token: p.telephoneToken(Call{}), Name: "Caller"}).Knock
	}
	for state, addTelephone := range map[string]func(*nodePair, *client){
		"waiting": func(p *nodePair, _ *client) { knock(p) },
		"admitted": func(p *nodePair, host *client) {
			must[*wire.AdmitOK](host, &wire.Admit{Knocks: []string{knock(p)}, Connectors: true})
		},
		"joined": func(p *nodePair, host *client) {
			token := p.telephoneToken(Call{ID: "call", Host: host.join.Participant})
			must[*wire.JoinOK](p.connect(), &wire.Join{Version: 1, Token: token, Name: "Called", E2EE: 1})
		},
	} {
		inBubble(t, nil, func(t *testing.T, p *nodePair) {
			host := p.encrypting("Ann", true)
			host.createGroup()
			must[*wire.SetDoorOK](host, &wire.SetDoor{Door: wire.Door{Lobby: true}})
			addTelephone(p, host)
			before := dumpRoom(p.meeting().room, groupExtension)
			after := dumpRoom(p.move().room, 0)
			for _, line := range before {
				if lower := strings.ToLower(line); (strings.Contains(lower, "telephone") || strings.Contains(lower, "sponsor")) && !slices.Contains(after, line) {
					t.Errorf("a telephone that is %s lost %s", state, line)
				}
			}
		})
	}
}

func TestSIPHostOfTheServer(t *testing.T) {
	for _, c := range []struct{ offered, hostname, want string }{
		{":5060", "meet.example.org", "meet.example.org"},
		{":5080", "2001:db8::1", "[2001:db8::1]:5080"},
		{"sip.example.org", "meet.example.org", "sip.example.org"},
		{"", "meet.example.org", ""},
	} {
		s := &Service{telephony: silentTelephony{wire.DialIn{SIPHost: c.offered}}}
		if got := FindDialIn(t.Context(), s, c.hostname).SIPHost; got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// A gateway that resumes a call replaces the telephone's session, but cannot undo its removal.
func TestTelephoneRejoinsFromAnotherGateway(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host, token := p.member("Ann", true), p.telephoneToken(Call{})
		first := must[*wire.JoinOK](p.connect(), &wire.Join{Version: 1, Token: token, Name: "Caller", E2EE: 1})
		if see[*wire.Joined](host).Resumed {
			t.Error("a new call is marked as resumed")
		}
		host.setDoor(true, true)
		rejoin := &wire.Join{Version: 1, Token: token, Name: "Caller", E2EE: 1, Pass: first.Pass}
		second := must[*wire.JoinOK](p.connect(), rejoin)
		if len(second.Roster) != 2 || slices.ContainsFunc(second.Roster, func(p wire.Participant) bool { return p.ID == first.Participant }) {
			t.Errorf("roster: %+v", second.Roster)
		}
		if left, joined := see[*wire.Left](host), see[*wire.Joined](host); !left.Resuming || left.Replaced || !joined.Resumed {
			t.Errorf("events of the move: %+v, %+v", left, joined)
		}
		host.setDoor(false, false)
		must[*wire.ModerateOK](host, &wire.Moderate{Action: wire.ActionRemove, Participant: second.Participant})
		wantCode(t, p.connect().ask(rejoin), wire.RoomClosed)
	})
}

func TestResumedCallKeepsItsSponsor(t *testing.T) {
	for _, released := range []string{"", "host", "first gateway", "second gateway"} {
		inBubble(t, nil, func(t *testing.T, p *nodePair) {
			join := func(name, token, pass, feature string) *client {
				c, request := p.connect(), &wire.Join{Version: 1, Token: token, Pass: pass, Name: name, E2EE: 1}
				if name != released {
					request.Features = []string{feature}
				}
				c.join = must[*wire.JoinOK](c, request)
				return c
			}
			host := join("host", p.joinToken(true), "", "call-resumption")
			host.createGroup()
			token := p.telephoneToken(Call{ID: "call", Host: host.join.Participant})
			first := join("first gateway", token, "", "call-key")
			must[*wire.E2EEKeyOK](first, &wire.E2EEKey{KeyPackage: "k"})
			advanceClock(time.Second)
			must[*wire.E2EECommitOK](host, &wire.E2EECommit{Task: see[*wire.E2EETask](host).Task, Commit: "c", Welcome: "w"})
			p.move()
			second := join("second gateway", token, first.join.Pass, "call-key").join
			if kept := second.AdmittedBy == host.join.Participant && second.Admission == "call"; kept != (released == "") {
				t.Errorf("with a released %q: admitted by %q", released, second.AdmittedBy)
			}
		})
	}
}

func TestCallerVideoIsListedAndSurvivesAMove(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host, caller := p.connect(), p.connect()
		host.join = must[*wire.JoinOK](host, &wire.Join{Version: 1, Token: p.joinToken(true), Name: "Host"})
		caller.join = must[*wire.JoinOK](caller, &wire.Join{Version: 1, Token: p.telephoneToken(Call{}), Name: "Room", E2EE: 1})
		report := &wire.TelephoneVideo{Video: wire.CallerVideo{Codecs: []string{"h264"}, MaxPixels: 921600}}
		host.refused(wire.Forbidden, report)
		caller.refused(wire.BadRequest, &wire.TelephoneVideo{Video: wire.CallerVideo{Codecs: []string{"h263"}}})
		must[*wire.TelephoneVideoOK](caller, report)
		p.move()
		roster := must[*wire.JoinOK](p.connect(), &wire.Join{Version: 1, Token: p.joinToken(false), Name: "Ann"}).Roster
		if video := roster[1].Video; video == nil || video.MaxPixels != 921600 || roster[0].Video != nil {
			t.Errorf("roster: %+v", roster)
		}
	})
}
