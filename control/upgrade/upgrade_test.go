package upgrade

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"testing"
)

func openChannels(t *testing.T) (a, b *channel) {
	t.Helper()
	conn, file, err := openPair()
	if err != nil {
		t.Fatal(err)
	}
	other, err := adoptConn(file)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = conn.Close(), other.Close() })
	return &channel{conn: conn}, &channel{conn: other}
}

// A connection that arrives while neither process accepts is served by the successor.
func TestPausedListenerKeepsConnectionsForTheSuccessor(t *testing.T) {
	var before, after Sockets
	old, err := before.Listen("https", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	accepted := make(chan error, 1)
	go func() {
		_, err := old.Accept()
		accepted <- err
	}()
	from, to := openChannels(t)
	if err := before.sendListeners(from); err != nil {
		t.Fatal(err)
	}
	before.Pause()
	client, err := net.Dial("tcp", old.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := old.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-accepted; !errors.Is(err, net.ErrClosed) {
		t.Fatalf("the paused listener returned %v", err)
	}

	m, file, err := to.receive()
	if err != nil || file == nil {
		t.Fatalf("message %+v, file %v, error %v", m, file, err)
	}
	after.inherited = map[string][]*os.File{m.Text: {file}}
	inherited, err := after.Listen("https", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer inherited.Close()
	server, err := inherited.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if server.RemoteAddr().String() != client.LocalAddr().String() {
		t.Errorf("accepted %s, want %s", server.RemoteAddr(), client.LocalAddr())
	}
}

func TestPayloadLargerThanTheSocketBuffer(t *testing.T) {
	from, to := openChannels(t)
	payload := bytes.Repeat([]byte("checkpoint"), 400_000)
	sent := make(chan error, 1)
	go func() { sent <- from.send(message{Kind: kindCheckpoint, payload: payload}, nil) }()
	m, _, err := to.receive()
	if err = errors.Join(err, <-sent); err != nil || !bytes.Equal(m.payload, payload) {
		t.Errorf("received %d bytes: %v", len(m.payload), err)
	}
}

// The frame is that of the first release with upgrades, which every successor must read.
const goldenFrame = "\x00\x00\x00\x25\x00\x00\x00\x02" + `{"kind":"checkpoint","text":"import"}` + "\x01\x02"

func TestFrameFormat(t *testing.T) {
	from, to := openChannels(t)
	if err := from.send(message{Kind: kindCheckpoint, Text: string(Import), payload: []byte{1, 2}}, nil); err != nil {
		t.Fatal(err)
	}
	_ = from.conn.Close()
	if got, err := io.ReadAll(to.conn); err != nil || string(got) != goldenFrame {
		t.Errorf("frame %q, %v", got, err)
	}
}

func FuzzReadMessage(f *testing.F) {
	f.Add([]byte(goldenFrame))
	f.Add([]byte("\xff\xff\xff\xff\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, frame []byte) {
		if len(frame) < headerSize {
			return
		}
		m, err := readMessage(frame[:headerSize], bytes.NewReader(frame[headerSize:]))
		if err == nil && !bytes.Contains(frame, m.payload) {
			t.Errorf("payload %q is not in the frame", m.payload)
		}
	})
}

type stepRecorder struct {
	emptyHandler
	steps []Step
}

func (r *stepRecorder) Perform(_ context.Context, step Step) ([]string, error) {
	r.steps = append(r.steps, step)
	return nil, nil
}

func TestSuccessorGoesOnAloneOnlyAfterActivation(t *testing.T) {
	for last, want := range map[Step][]Step{Import: {Import}, Activate: {Activate, Serve, Finish}} {
		from, to := openChannels(t)
		if err := errors.Join(from.send(message{Kind: string(last)}, nil), from.conn.CloseWrite()); err != nil {
			t.Fatal(err)
		}
		var recorder stepRecorder
		err := (&Predecessor{process: new(Process), channel: to}).Follow(t.Context(), "test", &recorder)
		if !slices.Equal(recorder.steps, want) || (err == nil) != (last == Activate) {
			t.Errorf("after %s: steps %v, error %v", last, recorder.steps, err)
		}
	}
}
