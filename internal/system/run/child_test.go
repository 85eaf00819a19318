package run

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// TestMain lets the test binary be a child, and a parent that can be killed.
func TestMain(m *testing.M) {
	switch {
	case Supervised():
		os.Exit(beChild(os.Args[1]))
	case os.Getenv("SOTTO_TEST_PARENT") != "":
		_ = listening(os.Getenv("SOTTO_TEST_PARENT"), slog.New(slog.DiscardHandler)).Run(context.Background())
	}
	os.Exit(m.Run())
}

// beChild listens until it is to end. Whoever is connected sees that end.
func beChild(socket string) int {
	ctx, stop := UntilSignal(context.Background())
	defer stop()
	log := slog.New(slog.NewJSONHandler(os.Stderr, nil))
	l, err := net.Listen("unix", socket)
	if err != nil {
		log.Error("no socket", "err", err)
		return 1
	}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			defer func() { _ = c.Close() }()
			log.Warn("somebody came", "n", 7, "who", os.Getenv("SOTTO_TEST_WHO"))
		}
	}()
	<-ctx.Done()
	fmt.Fprintln(os.Stderr, "that was all")
	return 0
}

func listening(socket string, log *slog.Logger) *Child {
	return NewChild(ChildConfig{Name: "ear", Args: []string{socket}, Env: []string{"SOTTO_TEST_WHO=you"}, Log: log, Ready: func(ctx context.Context) error {
		c, err := (&net.Dialer{}).DialContext(ctx, "unix", socket)
		if err != nil {
			return err
		}
		return c.Close()
	}})
}

// connect waits for a child to listen, and returns a connection that ends with it.
func connect(t *testing.T, socket string) net.Conn {
	t.Helper()
	limit := time.After(time.Minute)
	for {
		c, err := net.Dial("unix", socket)
		if err == nil {
			t.Cleanup(func() { _ = c.Close() })
			return c
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-limit:
			t.Fatal(err)
		}
	}
}

func gone(t *testing.T, c net.Conn) {
	t.Helper()
	_ = c.SetReadDeadline(time.Now().Add(8 * time.Second)) // sooner than a child that hangs would be given up
	if _, err := c.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the child still runs")
	}
}

// buffer is one that may be read while it is written.
type buffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

// TestChild: it is started again when it was killed, ends when it is told to, and its lines are in the log with their level and attributes.
func TestChild(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	var said buffer
	child := listening(socket, slog.New(slog.NewTextHandler(&said, nil)))
	var starts int
	child.cfg.CurrentEnv = func() []string {
		if starts++; starts == 1 {
			return nil
		}
		return []string{"SOTTO_TEST_WHO=another"}
	}
	if s := child.State(); s.Why == nil || s.PID != 0 {
		t.Errorf("before the start: %+v", s)
	}
	g := NewGroup(t.Context())
	g.Go("child", child.Run)
	first := connect(t, socket)
	await(t, child, func(s ChildState) bool { return s.Why == nil })
	await(t, child, func(ChildState) bool { return strings.Contains(said.String(), "who=you") })
	if err := syscall.Kill(child.State().PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	gone(t, first)
	if err := os.Remove(socket); err != nil { // which a killed process leaves
		t.Fatal(err)
	}
	second := connect(t, socket)
	await(t, child, func(s ChildState) bool { return s.Why == nil && s.Starts > 1 })
	await(t, child, func(ChildState) bool { return strings.Contains(said.String(), "who=another") }) // it may have had no time to say so
	if err := g.Stop(); err != nil {
		t.Error(err)
	}
	gone(t, second)
	for _, part := range []string{
		`level=WARN msg="somebody came" process=ear n=7 who=you`, `level=ERROR msg="unstructured child output" process=ear line="that was all"`, "signal: killed",
	} {
		if !strings.Contains(said.String(), part) {
			t.Errorf("%q is not in the log:\n%s", part, said.String())
		}
	}
}

func await(t *testing.T, c *Child, when func(ChildState) bool) {
	t.Helper()
	limit := time.After(time.Minute)
	for !when(c.State()) {
		select {
		case <-time.After(5 * time.Millisecond):
		case <-limit:
			t.Fatalf("%+v", c.State())
		}
	}
}

// TestChildOutlivesNobody: a parent that is killed takes its child along.
func TestChildOutlivesNobody(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	parent := exec.Command(os.Args[0])
	parent.Env = append(os.Environ(), "SOTTO_TEST_PARENT="+socket)
	if err := parent.Start(); err != nil {
		t.Fatal(err)
	}
	c := connect(t, socket)
	if err := parent.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = parent.Wait() // it says "killed"
	gone(t, c)
}

// TestLinesOfAChild: whatever it writes comes into the log, in pieces that it did not choose.
func TestLinesOfAChild(t *testing.T) {
	var said bytes.Buffer
	l := &logLines{log: slog.New(slog.NewTextHandler(&said, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}}))}
	text := `{"time":"2026-01-02T03:04:05.6Z","level":"INFO","msg":"one","b":1,"a":{"x":[true]}}` + "\n\r\n" + `{"level":"DEBUG","msg":"hidden"}` + "\n" +
		`{"level":"INFO"}` + "\n" + `{"level":"INFO","msg":` + "\npanic: what\n" + strings.Repeat("x", longestLine+3)
	for i := range len(text) {
		if n, err := io.WriteString(l, text[i:i+1]); n != 1 || err != nil {
			t.Fatal(n, err)
		}
	}
	l.flush()
	want := `level=INFO msg=one b=1 a=map[x:[true]]` + "\n" + `level=ERROR msg="unstructured child output" line="{\"level\":\"INFO\"}"` + "\n" +
		`level=ERROR msg="unstructured child output" line="{\"level\":\"INFO\",\"msg\":"` + "\n" + `level=ERROR msg="unstructured child output" line="panic: what"` + "\n" +
		`level=ERROR msg="unstructured child output" line=` + strings.Repeat("x", longestLine) + "\n" + `level=ERROR msg="unstructured child output" line=xxx` + "\n"
	if got := said.String(); got != want {
		t.Errorf("%.600s", got)
	}
}

func TestBackoff(t *testing.T) {
	b := Backoff{Shortest: time.Second, Longest: 8 * time.Second, Steady: time.Minute}
	for i, longest := range []time.Duration{1, 2, 4, 8, 8} {
		if got := b.Next(0); got < longest*time.Second/2 || got >= longest*time.Second*3/2 {
			t.Errorf("wait %d: %v", i, got)
		}
	}
	if got := b.Next(time.Minute); got >= 1500*time.Millisecond {
		t.Errorf("after a good one: %v", got)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		if b.Wait(ctx, 0) {
			t.Error("another try after the end")
		}
	})
}
