//go:build unix

package ua

import (
	"bufio"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// startProgram runs a SIP program until the test ends, and delivers the result of its exit.
func startProgram(t *testing.T, name string, args ...string) <-chan error {
	t.Helper()
	name = suite.RequireTool(t, name)
	var output logBuffer
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = t.TempDir(), &output, &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	result, exited := make(chan error, 1), make(chan struct{})
	go func() {
		result <- cmd.Wait()
		close(exited)
	}()
	t.Cleanup(func() {
		select {
		case <-exited:
		default:
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
			<-exited
		}
		if t.Failed() {
			t.Logf("%s:\n%s", name, output.String())
		}
	})
	return result
}

// findFreePort returns a port that is free for UDP and TCP.
func findFreePort(t *testing.T) string {
	a := startAgent(t, Config{})
	defer a.Close()
	return strconv.Itoa(int(a.Addr(UDP).Port()))
}

func writeFile(t *testing.T, dir, name, content string) string {
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func writeKeyPair(t *testing.T, dir string) string {
	cert := testCertificate()
	return writeFile(t, dir, "tls.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]}))+
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must.GetOrPanic(x509.MarshalPKCS8PrivateKey(cert.PrivateKey))})))
}

// pcmuMedia describes a PCMU stream to a socket of the test, and reports the peer's direction.
type pcmuMedia struct {
	SingleSession
	port       uint16
	directions chan string
}

func newPCMUMedia(t *testing.T) *pcmuMedia {
	conn := must.GetOrPanic(net.ListenPacket("udp", "127.0.0.1:0"))
	t.Cleanup(func() { conn.Close() })
	return &pcmuMedia{port: addrPort(conn.LocalAddr()).Port(), directions: make(chan string, 256)}
}

func (m *pcmuMedia) provide(Peer) (Negotiator, error) { return m, nil }

func (m *pcmuMedia) Offer() ([]byte, error) {
	return fmt.Appendf(nil, "v=0\r\no=- 1 1 IN IP4 127.0.0.1\r\ns=-\r\nc=IN IP4 127.0.0.1\r\nt=0 0\r\nm=audio %d RTP/AVP 0\r\na=rtcp:%[1]d\r\n", m.port), nil
}

func (m *pcmuMedia) OfferAllCodecs() ([]byte, error) { return m.Offer() }

func (m *pcmuMedia) Answer(offer []byte) ([]byte, error) {
	if err := m.Accept(offer); err != nil {
		return nil, err
	}
	return m.Offer()
}

func (m *pcmuMedia) Accept(sdp []byte) error {
	if !strings.Contains(string(sdp), "m=audio") {
		return errors.New("no audio")
	}
	if strings.Contains(string(sdp), "a=sendonly") {
		m.directions <- "sendonly"
	} else {
		m.directions <- "sendrecv"
	}
	return nil
}

func TestSippCallsAgent(t *testing.T) {
	suite.Require(t, suite.SIP)
	for _, mode := range []string{"u1", "t1"} {
		t.Run(mode, func(t *testing.T) {
			const calls = 50
			media, ends := newPCMUMedia(t), make(chan End, calls)
			a := startAgent(t, Config{Trusted: trustAll, Handler: func(inv *Invite) {
				_ = inv.Ring()
				if call, err := inv.Answer(media); err == nil {
					<-call.Done()
					ends <- call.End()
				}
			}})
			exit := startProgram(t, "sipp", a.Addr(UDP).String(), "-sn", "uac", "-t", mode, "-i", "127.0.0.1", "-bind_local", "-p", findFreePort(t),
				"-ci", "127.0.0.1", "-r", "50", "-m", strconv.Itoa(calls), "-nostdin")
			wantStatus(t, await(t, exit), 0)
			for range calls {
				if end := await(t, ends); !end.Remote {
					t.Errorf("end %+v", end)
				}
			}
		})
	}
}

func TestAgentCallsSipp(t *testing.T) {
	suite.Require(t, suite.SIP)
	port := findFreePort(t)
	exit := startProgram(t, "sipp", "-sn", "uas", "-i", "127.0.0.1", "-bind_local", "-p", port, "-ci", "127.0.0.1", "-m", "1", "-nostdin")
	call, err := startAgent(t, Config{}).Dial(t.Context(), DialOptions{URI: "sip:1@127.0.0.1:" + port, Media: newPCMUMedia(t).provide})
	wantStatus(t, err, 0)
	call.Hangup(t.Context(), 16, "")
	wantStatus(t, await(t, exit), 0)
}

// baresip controls a softphone through its ctrl_tcp module.
type baresip struct {
	t      *testing.T
	conn   net.Conn
	events chan map[string]any
}

func startBaresip(t *testing.T, account string) *baresip {
	dir, control := t.TempDir(), "127.0.0.1:"+findFreePort(t)
	keyPair := writeKeyPair(t, dir)
	writeFile(t, dir, "accounts", account+";answermode=auto;audio_codecs=pcmu/8000/1\n")
	writeFile(t, dir, "config", strings.Join([]string{
		"sip_listen 127.0.0.1:0", "net_interface 127.0.0.1", "sip_cafile " + keyPair, "sip_certificate " + keyPair,
		"audio_player aubridge,nil", "audio_source aubridge,nil", "ctrl_tcp_listen " + control, "module_path /usr/lib/baresip/modules",
		"module g711.so", "module aubridge.so", "module ctrl_tcp.so", "module_app account.so", "module_app menu.so", "",
	}, "\n"))
	startProgram(t, "baresip", "-4", "-s", "-f", dir)
	b := &baresip{t: t, events: make(chan map[string]any, 256)}
	must.WaitFor(t, "baresip listens", func() bool {
		var err error
		b.conn, err = net.Dial("tcp", control)
		return err == nil
	})
	t.Cleanup(func() { b.conn.Close() })
	go func() {
		for r := bufio.NewReader(b.conn); ; {
			var length int
			if _, err := fmt.Fscanf(r, "%d:", &length); err != nil {
				return
			}
			data := make([]byte, length+1)
			var event map[string]any
			if _, err := io.ReadFull(r, data); err == nil && json.Unmarshal(data[:length], &event) == nil {
				b.events <- event
			}
		}
	}()
	return b
}

func (b *baresip) run(command, params string) {
	data := must.GetOrPanic(json.Marshal(map[string]string{"command": command, "params": params}))
	fmt.Fprintf(b.conn, "%d:%s,", len(data), data)
}

func (b *baresip) expect(eventType string) {
	b.t.Helper()
	for await(b.t, b.events)["type"] != eventType {
	}
}

func TestBaresip(t *testing.T) {
	suite.Require(t, suite.SIP)
	for _, transport := range allTransports {
		t.Run(string(transport), func(t *testing.T) {
			media, calls := newPCMUMedia(t), make(chan *Call, 4)
			a := startAgent(t, Config{Accounts: lookUpAlice(MD5), DefaultAlgorithm: func() Algorithm { return MD5 }, Handler: func(inv *Invite) {
				if _, ok := inv.Authenticate(lookUpAlice(MD5)); !ok || inv.Ring() != nil {
					return
				}
				if inv.Target.User == "ringing" {
					calls <- nil
					<-inv.Context().Done()
					calls <- nil
				} else if call, err := inv.Answer(media); err == nil {
					calls <- call
				}
			}})
			phone := startBaresip(t, "<"+uriOf(a, "alice", transport)+">;auth_pass=secret;regint=600")
			must.WaitFor(t, "baresip is registered", func() bool { return a.Stats().Bindings == 1 })
			wantDirection := func(want string) {
				t.Helper()
				if got := await(t, media.directions); got != want {
					t.Fatalf("direction %s, want %s", got, want)
				}
			}

			// An incoming call with hold, resume, a re-INVITE and a transfer by the phone.
			phone.run("dial", uriOf(a, "1234", transport))
			call := await(t, calls)
			phone.expect("CALL_ESTABLISHED")
			wantDirection("sendrecv")
			for _, step := range [][2]string{{"hold", "sendonly"}, {"resume", "sendrecv"}} {
				phone.run(step[0], "")
				wantDirection(step[1])
				wantStatus(t, call.Reinvite(t.Context()), 0)
				await(t, media.directions)
			}
			referrals := call.Referrals()
			phone.run("transfer", "sip:5678@127.0.0.1")
			r := await(t, referrals)
			r.Accept()
			r.Finish(200)
			if await(t, call.Done()); r.Target.User != "5678" || !call.End().Remote || call.Peer().Transport != transport {
				t.Errorf("transfer to %+v ended with %+v", r.Target, call.End())
			}
			phone.expect("CALL_CLOSED")

			// A call that the phone cancels.
			phone.run("dial", uriOf(a, "ringing", transport))
			await(t, calls)
			phone.expect("CALL_RINGING")
			phone.run("hangup", "")
			await(t, calls)
			phone.expect("CALL_CLOSED")

			// An outgoing call that moves to a second agent, which transfers the phone back.
			call, err := a.Dial(t.Context(), DialOptions{Binding: &a.Bindings("alice")[0], Media: media.provide})
			wantStatus(t, err, 0)
			phone.expect("CALL_ESTABLISHED")
			call.Abandon()
			resumed, err := startAgent(t, Config{}).Resume(t.Context(), call.State(), Credentials{}, media.provide)
			wantStatus(t, err, 0)
			wantStatus(t, resumed.Transfer(t.Context(), uriOf(a, "9999", transport)), 0)
			resumed.Hangup(t.Context(), 16, "")
			phone.expect("CALL_CLOSED")
			await(t, calls).Hangup(t.Context(), 16, "")
			phone.expect("CALL_CLOSED")
		})
	}
}

func TestKamailio(t *testing.T) {
	suite.Require(t, suite.SIP)
	for _, algorithm := range []Algorithm{MD5, SHA256} {
		t.Run(string(algorithm), func(t *testing.T) {
			dir, port, tlsPort := t.TempDir(), findFreePort(t), findFreePort(t)
			config := strings.NewReplacer("<PORT>", port, "<TLSPORT>", tlsPort, "<PEM>", writeKeyPair(t, dir), "<ALGORITHM>", string(algorithm)).
				Replace(string(must.GetOrPanic(os.ReadFile("testdata/kamailio.cfg"))))
			startProgram(t, "kamailio", "-DD", "-E", "-Y", dir, "-f", writeFile(t, dir, "kamailio.cfg", config))
			hosts := map[Transport]string{UDP: "127.0.0.1:" + port, TCP: "127.0.0.1:" + port + ";transport=tcp", TLS: "127.0.0.1:" + tlsPort + ";transport=tls"}
			for _, transport := range allTransports {
				t.Run(string(transport), func(t *testing.T) { testCallsThroughProxy(t, string(transport), hosts[transport]) })
			}
		})
	}
}

func testCallsThroughProxy(t *testing.T, user, host string) {
	calls, canceled := make(chan *Call, 1), make(chan struct{})
	caller := startAgent(t, Config{Trusted: trustAll})
	callee := startAgent(t, Config{Trusted: trustAll, Handler: func(inv *Invite) {
		if _ = inv.Ring(); inv.Header("Subject") == "cancel" {
			<-inv.Context().Done()
			close(canceled)
		} else if call, err := inv.Answer(newPCMUMedia(t)); err == nil {
			calls <- call
		}
	}})
	must.WaitFor(t, "the proxy answers OPTIONS", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := caller.Ping(ctx, PingOptions{URI: "sip:" + host})
		return err == nil
	})
	registration, unregister := context.WithCancel(t.Context())
	defer unregister()
	auth, reports := Credentials{user, "secret"}, make(chan error, 16)
	done := inBackground(func() error {
		return callee.Register(registration, RegisterOptions{Registrar: "sip:" + host, Auth: auth, Report: func(_ Peer, err error) { reports <- err }})
	})
	wantStatus(t, await(t, reports), 0)

	opts := DialOptions{URI: "sip:" + user + "@" + host, Auth: auth, Media: newPCMUMedia(t).provide, Headers: []Header{{"Require", "100rel"}}}
	outgoing, err := caller.Dial(t.Context(), opts)
	wantStatus(t, err, 0)
	incoming := await(t, calls)
	if len(outgoing.State().RouteSet) == 0 || incoming.Peer().Transport != outgoing.Peer().Transport {
		t.Errorf("dialogs %+v and %+v", outgoing.State(), incoming.State())
	}
	wantStatus(t, outgoing.Reinvite(t.Context()), 0)
	wantStatus(t, incoming.Reinvite(t.Context()), 0)
	incoming.Abandon()
	resumed, err := startAgent(t, Config{Trusted: trustAll}).Resume(t.Context(), incoming.State(), auth, opts.Media)
	wantStatus(t, err, 0)
	outgoing.Hangup(t.Context(), 16, "")
	wantEnd(t, resumed, End{Remote: true, Cause: 16})

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	opts.Headers, opts.Progress = []Header{{"Subject", "cancel"}}, func(int, bool) { cancel() }
	if _, err := caller.Dial(ctx, opts); !errors.Is(err, context.Canceled) {
		t.Fatalf("Dial: %v", err)
	}
	await(t, canceled)

	unregister()
	wantStatus(t, await(t, done), 0)
	_, err = caller.Dial(t.Context(), opts)
	wantStatus(t, err, 404)
}
