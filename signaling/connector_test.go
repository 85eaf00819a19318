package signaling

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// stubConnector is a Connector and its only session.
type stubConnector struct {
	ConnectorSession // the other methods are not used

	recorder Recorder
	openErr  error
	lost     chan struct{}
	assigned ConnectorAssignment
	epochs   []int64
	closed   bool
}

func (c *stubConnector) Open(_ context.Context, a ConnectorAssignment) (ConnectorSession, error) {
	c.assigned = a
	return c, c.openErr
}

func (c *stubConnector) Reopen(context.Context, ConnectorAssignment) (ConnectorSession, error) {
	return nil, errors.New("connection refused")
}

func (c *stubConnector) KeyPackageWithProof(context.Context, string) (string, string, error) {
	return "k", "", nil
}

func (c *stubConnector) Participant() string                        { return c.assigned.Participant }
func (c *stubConnector) KeyPackage(context.Context) (string, error) { return "k", nil }
func (c *stubConnector) EnterEpoch(_ context.Context, epoch int64, _ string) error {
	c.epochs = append(c.epochs, epoch)
	return nil
}

func (c *stubConnector) StartRecording(ctx context.Context) error {
	return c.recorder.StartRecording(ctx, c.assigned.Room, c.assigned.Sponsor)
}
func (c *stubConnector) Done() <-chan struct{} { return c.lost }
func (c *stubConnector) Close() error          { c.closed = true; return nil }

// withConnector runs f with a host that is alone in an encrypted meeting.
func withConnector(t *testing.T, f func(w *world, ann *client, c *stubConnector)) {
	synctest.Test(t, func(t *testing.T) {
		c := &stubConnector{lost: make(chan struct{})}
		w := newWorld(t, func(cfg *Config) {
			recording(cfg)
			cfg.Connector, c.recorder = c, cfg.Recorder
		})
		ann := w.encrypting("Ann", true)
		ann.createGroup()
		f(w, ann, c)
	})
}

func (c *client) admitConnector() {
	t := c.w.t
	t.Helper()
	must[*wire.RecordStartOK](c, &wire.RecordStart{})
	time.Sleep(time.Second)
	if p := see[*wire.Joined](c).Participant; p.Connector != "recorder" {
		t.Fatalf("%+v", p)
	}
	must[*wire.E2EECommitOK](c, &wire.E2EECommit{Task: see[*wire.E2EETask](c).Task, Commit: "c", Welcome: "w"})
	c.acknowledge()
	synctest.Wait()
	unseen[*wire.Recording](c) // senders still use the earlier epoch
	c.acknowledge()
	synctest.Wait()
	if !see[*wire.Recording](c).Recording.Active {
		t.Fatal("the recording has not started")
	}
}

func TestConnectorDepartureRekeys(t *testing.T) {
	for _, want := range []wire.RecordingEnd{wire.RecordingStopped, wire.RecordingFailed} {
		withConnector(t, func(w *world, ann *client, c *stubConnector) {
			ann.admitConnector()
			ann.refused(wire.Conflict, &wire.RecordStart{})
			w.connect().refused(wire.Forbidden, &wire.Join{Version: 1, Token: w.joinToken(false), Name: "Old"})
			if want == wire.RecordingStopped {
				must[*wire.RecordStopOK](ann, &wire.RecordStop{})
			} else {
				close(c.lost)
				advanceClock(connectorLossTimeout + time.Second)
			}
			synctest.Wait()
			ended, left, task := see[*wire.Recording](ann).Recording.Ended, see[*wire.Left](ann), see[*wire.E2EETask](ann)
			if ended != want || len(task.Remove) != 1 || task.Remove[0] != left.Participant || !c.closed || len(c.epochs) != 1 {
				w.t.Errorf("ended %s, task %+v, connector %+v", ended, task, c)
			}
			if n := w.svc.Stats().Fallbacks; n != 0 {
				w.t.Errorf("%d fallbacks", n)
			}
		})
	}
}

func TestConnectorDoesNotKeepAMeetingAlive(t *testing.T) {
	withConnector(t, func(w *world, ann *client, c *stubConnector) {
		ann.admitConnector()
		must[*wire.LeaveOK](ann, &wire.Leave{})
		synctest.Wait()
		if rooms := w.svc.Rooms(); len(rooms) != 0 || !c.closed {
			w.t.Errorf("rooms %+v, connector %+v", rooms, c)
		}
	})
}

func TestConnectorThatIsNotAddedLeaves(t *testing.T) {
	withConnector(t, func(w *world, ann *client, c *stubConnector) {
		must[*wire.RecordStartOK](ann, &wire.RecordStart{})
		time.Sleep(connectorJoinTimeout + time.Second)
		if r := see[*wire.Recording](ann).Recording; r.Active || r.Ended != wire.RecordingFailed || !c.closed {
			w.t.Errorf("%+v", r)
		}
		see[*wire.Left](ann)
	})
}

func TestRequiredRefusesRecordingWithoutTheConnector(t *testing.T) {
	withConnector(t, func(w *world, ann *client, c *stubConnector) {
		must[*wire.SetEncryptionOK](ann, &wire.SetEncryption{Policy: wire.EncryptionRequired})
		if err := w.svc.StartRecording(w.t.Context(), w.room); !errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
			w.t.Errorf("the administrator records: %v", err)
		}
		c.openErr = errors.New("no consent")
		ann.refused(wire.Forbidden, &wire.RecordStart{})
	})
}

func TestConnectorOnlyNeverFallsBack(t *testing.T) {
	withConnector(t, func(w *world, ann *client, c *stubConnector) {
		for want, err := range map[wire.RecorderAbsence]error{
			wire.RecorderUnreachable: errors.New("connection refused"), wire.RecorderUnapproved: &wire.Error{Code: wire.Forbidden},
		} {
			c.openErr = err
			if got := must[*wire.RecordStartOK](ann, &wire.RecordStart{ConnectorOnly: true}).Declined; got != want {
				w.t.Errorf("declined %q, want %q", got, want)
			}
		}
		unseen[*wire.Recording](ann)
		if n := w.svc.Stats().Fallbacks; n != 0 {
			w.t.Errorf("%d fallbacks", n)
		}
	})
}
