//go:build linux

package siptest

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// PhoneConfig configures a baresip telephone.
type PhoneConfig struct {
	// User and Domain form the address of record. The defaults are "+14155550123" and 127.0.0.1.
	User, Domain string
	// AuthUser, by default User, and Password answer digest challenges. baresip supports only MD5.
	AuthUser, Password string
	// AutoAnswer answers calls without the command "accept".
	AutoAnswer bool
	// Register registers the phone with Domain.
	Register bool
	// Transport is "udp" (the default), "tcp" or "tls". TLS needs Certificate.
	Transport   string
	Certificate Certificate
	// Codec is "PCMU" (the default), "PCMA", "G722" or "opus".
	Codec string
	// Encryption is "srtp-mand" for SDES, "dtls_srtp", or empty for plain RTP.
	Encryption string
	// Tone is the frequency that the phone sends, in Hz. The default is PhoneTone.
	Tone int
	// Echo sends back the received audio instead of a tone. Unlike Heard, it continues after a re-INVITE.
	Echo bool
	// Host is the IP address of the phone. The default is 127.0.0.1.
	Host string
	// Office, if set, puts the phone behind its NAT.
	Office *Office
}

// PhoneTone is the default frequency of a telephone's microphone, in Hz.
const PhoneTone = 440

// Phone is a running baresip.
type Phone struct {
	*lab.Process
	// Address is the host:port of its UDP and TCP listeners.
	Address string

	dir     string
	control net.Conn

	mu     sync.Mutex
	events []phoneEvent // not yet awaited
}

type phoneEvent struct {
	Type  string `json:"type"`
	Param string `json:"param"`
}

const baresipConfig = `poll_method epoll
sip_listen %[1]s
net_interface %[5]s
dns_server 127.0.0.1:9
ctrl_tcp_listen %[2]s
audio_source ausine,%[3]d
audio_player aubridge,nil
audio_alert aubridge,alert
ausrc_srate 48000
ausrc_channels 2
auplay_srate 48000
auplay_channels 1
rtp_ports 30000-32700
snd_path %[4]s
opus_stereo yes
opus_sprop_stereo yes
opus_complexity 0
module_path /usr/lib/baresip/modules
module g711.so
module g722.so
module opus.so
module ausine.so
module aubridge.so
module sndfile.so
module srtp.so
module dtls_srtp.so
module ctrl_tcp.so
module_app account.so
module_app menu.so
`

var baresipCodecs = map[string]string{"PCMU": "pcmu/8000/1", "PCMA": "pcma/8000/1", "G722": "g722/16000/1", "opus": "opus/48000/2"}

// StartPhone starts baresip, and waits for its registration if there is one.
func StartPhone(t testing.TB, cfg PhoneConfig) *Phone {
	t.Helper()
	program := suite.RequireTool(t, "baresip")
	host := cmp.Or(cfg.Host, "127.0.0.1")
	if cfg.Office != nil {
		host = officeHost
	}
	p := &Phone{Address: fmt.Sprintf("%s:%d", host, FreePort(t)), dir: t.TempDir()}
	control := fmt.Sprintf("127.0.0.1:%d", FreePort(t))
	config := fmt.Sprintf(baresipConfig, p.Address, control, cmp.Or(cfg.Tone, PhoneTone), p.dir, host)
	if cfg.Office != nil {
		config = strings.Replace(config, "127.0.0.1:9\n", cfg.Office.PublicAddress+":53\n", 1)
	}
	if cfg.Echo {
		config = strings.NewReplacer(fmt.Sprint("ausine,", PhoneTone), "aubridge,nil", "ausrc_channels 2", "ausrc_channels 1").Replace(config)
	}
	if cfg.Certificate.CertFile != "" {
		config += fmt.Sprintf("sip_cafile %s\nsip_certificate %s\n", cfg.Certificate.CertFile, cfg.Certificate.bundleFile)
	}
	account := fmt.Sprintf("<sip:%s@%s;transport=%s>;audio_codecs=%s", cmp.Or(cfg.User, "+14155550123"),
		cmp.Or(cfg.Domain, "127.0.0.1"), cmp.Or(cfg.Transport, "udp"), baresipCodecs[cmp.Or(cfg.Codec, "PCMU")])
	if !cfg.Register {
		account += ";regint=0"
	}
	if cfg.Password != "" {
		account += ";auth_pass=" + cfg.Password
	}
	if cfg.AuthUser != "" {
		account += ";auth_user=" + cfg.AuthUser
	}
	if cfg.AutoAnswer {
		account += ";answermode=auto"
	}
	if cfg.Encryption != "" {
		account += ";mediaenc=" + cfg.Encryption
	}
	lab.WriteFile(t, filepath.Join(p.dir, "config"), config)
	lab.WriteFile(t, filepath.Join(p.dir, "accounts"), account+"\n")
	p.Process = cfg.Office.startProcess(t, exec.Command(program, "-f", p.dir, "-s", "-4"))
	t.Cleanup(p.Kill) // on SIGTERM it would wait for peers that may be gone
	p.AwaitOutput(t, "baresip is ready")
	var err error
	cfg.Office.Do(func() { p.control, err = net.DialTimeout("tcp", control, Timeout) })
	must.Succeed(t, err)
	var reading sync.WaitGroup
	reading.Go(p.readEvents)
	t.Cleanup(func() {
		p.control.Close()
		reading.Wait()
	})
	if cfg.Register {
		p.AwaitOutput(t, "binding]")
	}
	return p
}

// Command sends a command of baresip's menu, such as accept, hangup, hold, resume or transfer.
func (p *Phone) Command(t testing.TB, command, params string) {
	t.Helper()
	body, err := json.Marshal(map[string]string{"command": command, "params": params})
	must.Succeed(t, err)
	_, err = fmt.Fprintf(p.control, "%d:%s,", len(body), body)
	must.Succeed(t, err)
}

// RestoreEcho reconnects the audio devices of PhoneConfig.Echo, which baresip separates on hold.
func (p *Phone) RestoreEcho(t testing.TB) {
	t.Helper()
	p.Command(t, "ausrc", "aubridge,unused")
	p.Command(t, "auplay", "aubridge,nil")
	p.Command(t, "ausrc", "aubridge,nil")
}

// Call dials a URI and waits for the answer.
func (p *Phone) Call(t testing.TB, uri string) {
	t.Helper()
	p.Command(t, "dial", uri)
	p.AwaitEvent(t, "CALL_ESTABLISHED")
}

// CallRefused dials a URI and checks the SIP status of the refusal.
func (p *Phone) CallRefused(t testing.TB, uri string, status int) {
	t.Helper()
	p.Command(t, "dial", uri)
	if got := p.AwaitEvent(t, "CALL_CLOSED"); !strings.HasPrefix(got, fmt.Sprint(status)) {
		t.Fatalf("the call to %s ended with %q, want %d", uri, got, status)
	}
}

// Press sends keys as RFC 4733 events. It skips hyphens.
func (p *Phone) Press(t testing.TB, keys string) {
	t.Helper()
	for _, key := range strings.ReplaceAll(keys, "-", "") {
		p.Command(t, "sndcode", string(key))
		<-time.After(200 * time.Millisecond) // baresip has no queue for keys
	}
}

// AwaitEvent waits for an event such as CALL_INCOMING or CALL_CLOSED, discards the earlier ones and
// returns its parameter. It fails the test if the call is closed instead.
func (p *Phone) AwaitEvent(t testing.TB, kind string) (param string) {
	t.Helper()
	must.WaitFor(t, "baresip's event "+kind, func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		for len(p.events) > 0 {
			event := p.events[0]
			p.events = p.events[1:]
			if param = event.Param; event.Type == kind {
				return true
			}
			if event.Type == "CALL_CLOSED" {
				t.Fatalf("the call was closed before %s: %s", kind, param)
			}
		}
		return false
	})
	return param
}

// Heard returns the audio of the phone's latest call. baresip stops recording it at a re-INVITE.
func (p *Phone) Heard() Recording {
	return func() prompt.Audio {
		files, _ := filepath.Glob(filepath.Join(p.dir, "dump-*-dec.wav")) // named by their start time
		if len(files) == 0 {
			return prompt.Audio{}
		}
		return readGrowingWAV(files[len(files)-1])
	}
}

// readGrowingWAV reads a file with a 44-byte header whose sizes may not have been written yet.
func readGrowingWAV(name string) prompt.Audio {
	data, _ := os.ReadFile(name)
	if len(data) < 44 {
		return prompt.Audio{}
	}
	clear(data[40:44])
	audio, _ := prompt.ParseWAV(data)
	return audio
}

// readEvents parses the netstrings of the control connection.
func (p *Phone) readEvents() {
	r := bufio.NewReader(p.control)
	for {
		var size int
		if _, err := fmt.Fscanf(r, "%d:", &size); err != nil {
			return
		}
		body := make([]byte, size+1)
		if _, err := io.ReadFull(r, body); err != nil {
			return
		}
		var event phoneEvent
		if json.Unmarshal(body[:size], &event) == nil && event.Type != "" {
			p.mu.Lock()
			p.events = append(p.events, event)
			p.mu.Unlock()
		}
	}
}
