package appliancetest

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	meeting "github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestStandaloneConnector records a Go client through a connector that is run separately, restarts
// the group, upgrades the appliance in place, restarts and then kills the connector, and exports both
// parts.
func TestStandaloneConnector(t *testing.T) {
	t.Parallel()
	dir, connectorDir := lab.TempDir(t), lab.TempDir(t)
	s := appliancelab.Start(t, lab.Config{Services: true, DataDir: dir, TOML: "[recording]\nenabled = true\nconnector = true\nconnector_socket = \"" + datadir.RecorderSocket(connectorDir) + "\"\n"})
	startConnector := func() *lab.Process {
		return lab.StartProcess(t, nil, lab.Command(t, "recording", "serve", "-data", connectorDir, "-kms-roots", datadir.KMSCertificate(dir)))
	}
	connector := startConnector()
	must.WaitFor(t, "the connector to start", func() bool { return strings.Contains(connector.Output(), "connector started") })
	s.AwaitServices(t)

	kms := func(args ...string) string {
		out, err := lab.RunCombined(t, slices.Concat([]string{"kms"}, args, []string{"-data", dir})...)
		if err != nil {
			t.Fatalf("kms %v: %v\n%s", args, err, out)
		}
		return out
	}
	var officers []string
	for _, name := range []string{"olga", "otto"} {
		officers = append(officers, "--officer-file="+lab.WriteFile(t, filepath.Join(connectorDir, name), kms("officers", "add", name)))
	}
	exportKey := filepath.Join(t.TempDir(), "key")
	for kind, keyFile := range map[string]string{"recorder": datadir.RecorderKey(connectorDir), "ediscovery": exportKey} {
		key := regexp.MustCompile(`agree \S+ (\S+)`).FindStringSubmatch(kms("services", "add", kind, "-type", kind, "-key-file", keyFile, officers[0]))[1]
		kms("services", "agree", kind, key, officers[1])
		kms("consent", kind, "on", officers[0])
		kms("consent", kind, "on", officers[1])
	}

	room := must.Get(meeting.OpenUnguardedMeeting(t.Context(), s.URL, appliancelab.InsecureTLS(), ""))(t)
	host := must.Get(meeting.Join(t.Context(), meeting.Config{
		URL: s.URL, Room: room.Room, HostToken: room.HostToken, Name: "Ann", TLS: appliancelab.InsecureTLS(), Plaintext: true,
		E2EE: meeting.E2EEPreferred, Publish: []meeting.Publication{{Source: wire.Microphone}},
	}))(t)
	defer host.Close()
	encryption := meeting.EncryptionOf(host)
	hasRecorder := func() bool {
		return slices.ContainsFunc(encryption.Status().Members, func(m meeting.GroupMember) bool { return m.Connector == "recorder" })
	}
	speak := func() { // for a second
		tick := time.Tick(20 * time.Millisecond)
		for range 50 {
			<-tick
			if err := host.Local(wire.Microphone).WriteFrame([]byte{0xf8, 0xff, 0xfe}, 20*time.Millisecond); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, err := range []error{host.Connected(t.Context()), encryption.Wait(t.Context()), host.StartRecording(t.Context())} {
		if err != nil {
			t.Fatal(err)
		}
	}
	must.WaitFor(t, "the recording to start", func() bool { return host.Recording().Active && hasRecorder() })
	speak()
	if out, err := lab.RunCombined(t, "ctl", "-data", dir, "encryption", "set", room.Room, "required"); err != nil {
		t.Fatal(out)
	}
	must.WaitFor(t, "the recorder to return", func() bool { return encryption.Status().Restarts == 1 && hasRecorder() })
	speak()
	if out, err := lab.RunCombined(t, "ctl", "-data", dir, "node", "upgrade"); err != nil {
		t.Fatal(out)
	}
	must.WaitFor(t, "the recorder to reattach", func() bool { return strings.Contains(s.Log(), "recording connector reattached") })
	speak()
	connector.Kill()
	connector = startConnector()
	must.WaitFor(t, "the restarted recorder to reattach", func() bool { return strings.Count(s.Log(), "recording connector reattached") == 2 })
	speak()
	connector.Kill()
	must.WaitFor(t, "the recording to fail", func() bool { return host.Recording().Ended == wire.RecordingFailed && !hasRecorder() })
	if out, _ := lab.RunCombined(t, "ctl", "-data", dir, "conferences", "list"); !strings.Contains(out, "by participants (required)") {
		t.Error(out)
	}

	recordings, packets := must.Get(filepath.Glob(filepath.Join(dir, "recordings", "*")))(t), 0
	for _, recording := range recordings {
		exported := filepath.Join(t.TempDir(), "exported")
		if out, err := lab.RunCombined(t, "recording", "export", recording, exported, "-data", dir, "-service", "ediscovery", "-key-file", exportKey); err != nil {
			t.Fatal(out)
		}
		track := must.Get(record.ReadManifest(exported))(t).Tracks[0]
		if p := mediatest.NewProbe(t, filepath.Join(exported, track.Files[0].Name)); p.Codec != "opus" || track.Undecrypted > 0 {
			t.Errorf("%+v, %+v", p, track)
		}
		packets += int(track.Packets)
	}
	if len(recordings) != 2 || packets <= 150 {
		t.Errorf("%d packets in %q", packets, recordings)
	}
	// The export of the second part also needs the key of the first.
	want := slices.Concat(slices.Repeat([]string{"escrow.create by recorder"}, 3), slices.Repeat([]string{"key.release by ediscovery"}, 4))
	if suite.Selected(suite.Media) { // one video of both parts
		video := filepath.Join(t.TempDir(), "meeting.mp4")
		if out, err := lab.RunCombined(t, "recording", "export", recordings[0], video); err == nil || !strings.Contains(out, "-service") {
			t.Errorf("without keys: %s", out)
		}
		if out, err := lab.RunCombined(t, "recording", "export", recordings[0], video, "-data", dir, "-service", "ediscovery", "-key-file", exportKey); err != nil || strings.Contains(out, "warning") {
			t.Errorf("with keys: %s", out)
		}
		if files := must.Get(filepath.Glob(filepath.Join(filepath.Dir(video), "*")))(t); !slices.Equal(files, []string{video}) {
			t.Errorf("the export left %q", files)
		}
		want = append(want, want[3:]...)
	}

	_ = host.Close()
	must.Succeed(t, s.Shutdown())
	db := must.Get(store.Inspect(t.Context(), store.Config{Database: filepath.Join(datadir.KMS(dir), "kms.db"), Domains: keyring.Domains()}))(t)
	defer db.Close()
	var events []string
	if err := db.View(t.Context(), func(tx *store.Tx) error {
		rows, err := audit.Rows(tx, "localhost", 0, 1000)
		for _, row := range rows {
			if strings.Contains(row.Object, "/keys/") && row.Outcome == audit.Done {
				events = append(events, row.Event+" by "+row.Service)
			}
		}
		return err
	}); err != nil || !slices.Equal(events, want) {
		t.Errorf("audit log: %q, %v", events, err)
	}
}
