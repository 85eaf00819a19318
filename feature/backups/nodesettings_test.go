package backups

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestRestoredConfigurationHasNoOtherNodesAddress(t *testing.T) {
	const saved = `[server]
url = "https://meet.example.org"
admin_listen = "198.18.0.1:8444"
[cluster]
name = "n1"
advertise = "198.18.0.1"
[media]
public_addresses = ["198.19.0.1", "stun:stun.example.org"]
`
	survivor := must.Get(tomledit.Parse([]byte("server.url = 'https://old.example.org'\ncluster = {name = 'n2', advertise = '198.18.0.2'}")))(t)
	for name, c := range map[string]struct {
		machine            machineSettings
		has, lacks, output []string
	}{
		"survivor": {
			machine: machineSettings{document: survivor, environment: "SOTTO_SIP_PUBLIC_ADDRESS=198.19.0.2\n"},
			has:     []string{"n2", "198.18.0.2", "198.19.0.2"}, lacks: []string{"n1", ".0.1"},
		},
		"new machine": {
			has: []string{"n1", "stun:stun.example.org", "198.18.0.1:8444"}, lacks: []string{"advertise", "198.19.0.1"},
			output: []string{"cluster.advertise = 198.18.0.1", "media.public_addresses", "SOTTO_SIP_PUBLIC_ADDRESS", "server.admin_listen"},
		},
		"same machine": {
			machine: machineSettings{addresses: []netip.Prefix{netip.MustParsePrefix("198.18.0.1/24")}},
			has:     []string{saved, "SOTTO_SIP_PUBLIC_ADDRESS=198.19.0.1"},
		},
	} {
		var out strings.Builder
		restored := configuration{
			Document: savedFile{Content: []byte(saved)}, Environment: &savedFile{Content: []byte("SOTTO_LOG_LEVEL=debug\nSOTTO_SIP_PUBLIC_ADDRESS=198.19.0.1\n")},
		}
		must.Succeed(t, restored.adaptToMachine(c.machine, &out))
		expect := func(text string, present bool, parts ...string) {
			for _, part := range parts {
				if strings.Contains(text, part) != present {
					t.Errorf("%s: want %q (%t) in:\n%s", name, part, present, text)
				}
			}
		}
		files := string(restored.Document.Content) + string(restored.Environment.Content)
		expect(files, true, append(c.has, "https://meet.example.org", "SOTTO_LOG_LEVEL=debug")...)
		expect(files, false, c.lacks...)
		expect(out.String(), true, c.output...)
		expect(out.String(), c.output != nil, "warning")
	}
}

func TestRestoredConfigurationNamesTheNewDataDirectory(t *testing.T) {
	for _, c := range []struct{ saved, recordings, warning string }{
		{"", "", ""},
		{"server.data_dir = '/old'\nrecording.directory = '/old/videos'", "/new/videos", ""},
		{"server.data_dir = '/old'\nrecording.directory = '/older/videos'", "/older/videos", ""},
		{"server.data_dir = '/old'\ntls.cert_file = '/old/cert.pem'", "", "warning: tls.cert_file = /old/cert.pem is in the former data directory\n"},
	} {
		var out strings.Builder
		restored := configuration{Document: savedFile{Content: []byte(c.saved)}}
		must.Succeed(t, restored.replaceDataDir("/new", &out))
		document := must.Get(tomledit.Parse(restored.Document.Content))(t)
		recordings, _ := document.Get("recording.directory").(string)
		if document.Get("server.data_dir") != "/new" || recordings != c.recordings || out.String() != c.warning {
			t.Errorf("%q became:\n%s\n%s", c.saved, restored.Document.Content, &out)
		}
	}
}
