//go:build linux

package siptest

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Linphone is a running linphonec that sends PhoneTone.
type Linphone struct {
	*lab.Process
	input     io.Writer
	recording string
	rate      int // of the recording
}

// LinphoneConfig configures linphonec.
type LinphoneConfig struct {
	// Codec is "PCMU", "PCMA", "G722" or "opus".
	Codec string
	// Encryption is "srtp", "dtls" or "none".
	Encryption string
	// Certificate is trusted for TLS.
	Certificate Certificate
	// Mandatory refuses calls without that encryption.
	Mandatory bool
	// User and Password, if set, register with GatewayName over TLS, which needs Office.
	User, Password string
	// Office, if set, puts the phone behind its NAT.
	Office *Office
}

const linphoneConfig = `[sip]
sip_port=-1
sip_tcp_port=-1
sip_tls_port=-1
use_ipv6=0
contact=sip:+14155550177@127.0.0.1
use_rfc2833=1
use_info=0
media_encryption=%s
root_ca=%s
[rtp]
audio_rtp_port=-1
[sound]
echocancellation=0
[misc]
conference_event_log_enabled=0
`

const linphoneAccount = `[proxy_0]
reg_proxy=<sip:%[1]s;transport=tls>
reg_identity=sip:%[2]s@%[1]s
reg_sendregister=1
reg_expires=600
publish=0
[auth_info_0]
username=%[2]s
passwd=%[3]s
domain=%[1]s
`

// StartLinphone starts linphonec with one codec. It answers calls by itself.
func StartLinphone(t testing.TB, cfg LinphoneConfig) *Linphone {
	t.Helper()
	program, home := suite.RequireTool(t, "linphonec"), t.TempDir()
	must.Succeed(t, os.MkdirAll(filepath.Join(home, ".local/share/linphone"), 0o700))
	config := fmt.Sprintf(linphoneConfig, cfg.Encryption, cfg.Certificate.CertFile)
	if cfg.Mandatory {
		config = strings.Replace(config, "[sip]\n", "[sip]\nmedia_encryption_mandatory=1\n", 1)
	}
	if cfg.User != "" {
		config = strings.Replace(config, "[sip]\n", "[sip]\ndefault_proxy=0\n", 1) + fmt.Sprintf(linphoneAccount, GatewayName, cfg.User, cfg.Password)
	}
	for i, offered := range []string{"opus/48000/2", "PCMU/8000/1", "PCMA/8000/1", "G722/8000/1", "speex/16000/1", "speex/8000/1", "G729/8000/1"} {
		parts, enabled := strings.Split(offered, "/"), 0
		if parts[0] == cfg.Codec {
			enabled = 1
		}
		config += fmt.Sprintf("[audio_codec_%d]\nmime=%s\nrate=%s\nchannels=%s\nenabled=%d\n", i, parts[0], parts[1], parts[2], enabled)
	}
	cmd := exec.Command(program, "-a", "-c", lab.WriteFile(t, filepath.Join(home, "linphonerc"), config))
	cmd.Env = append(os.Environ(), "HOME="+home)
	input, err := cmd.StdinPipe()
	must.Succeed(t, err)
	l := &Linphone{Process: cfg.Office.startProcess(t, cmd), input: input, recording: filepath.Join(home, "heard.wav")}
	l.rate = map[string]int{"PCMU": 8000, "PCMA": 8000, "G722": 16000, "opus": 48000}[cfg.Codec]
	t.Cleanup(l.Kill)
	l.Command(t, "soundcard use files")
	l.Command(t, "play "+lab.WriteFile(t, filepath.Join(home, "tone.wav"), string(EncodeToneWAV(PhoneTone, 8000, 2*Timeout))))
	l.Command(t, "record "+l.recording)
	l.AwaitOutput(t, "Using wav files")
	return l
}

// Command sends a command of linphonec. Digits alone are sent as keys.
func (l *Linphone) Command(t testing.TB, command string) {
	t.Helper()
	_, err := io.WriteString(l.input, command+"\n")
	must.Succeed(t, err)
}

// Heard returns the audio of the phone's call.
func (l *Linphone) Heard() Recording {
	return func() prompt.Audio {
		data, _ := os.ReadFile(l.recording)
		audio := prompt.Audio{Rate: l.rate}
		// linphonec writes the WAV header only when the call ends.
		for i := 44; i+2 <= len(data); i += 2 {
			audio.Samples = append(audio.Samples, int16(binary.LittleEndian.Uint16(data[i:])))
		}
		return audio
	}
}

// EncodeToneWAV returns a WAV file with a tone, in whole seconds.
func EncodeToneWAV(hertz, rate int, duration time.Duration) []byte {
	le := binary.LittleEndian
	samples := make([]int16, rate*int(duration.Seconds()))
	fillTone(samples, hertz, rate, 0)
	b := le.AppendUint32([]byte("RIFF"), uint32(36+2*len(samples)))
	b = append(b, "WAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00"...)
	b = le.AppendUint32(le.AppendUint32(b, uint32(rate)), uint32(2*rate))
	b = le.AppendUint32(append(b, "\x02\x00\x10\x00data"...), uint32(2*len(samples)))
	for _, sample := range samples {
		b = le.AppendUint16(b, uint16(sample))
	}
	return b
}
