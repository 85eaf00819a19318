package config

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const backupKeys = "backup.keys = ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p']\n"

func applyStored(t *testing.T, file, stored string, environ ...string) *Report {
	t.Helper()
	var values map[string]json.RawMessage
	base := newReport("f", []byte(file), environ)
	if err := json.Unmarshal([]byte(stored), &values); err != nil || base.Err() != nil {
		t.Fatal(err, base.Err())
	}
	return base.WithStored(values)
}

func TestFileAndEnvironmentOverrideStoredSettings(t *testing.T) {
	r := applyStored(t, "sip.enabled = false",
		`{"sip.enabled": true, "sip.max_calls": 7, "recording.enabled": true, "recording.max_bytes": "2KiB"}`, "SOTTO_SIP_MAX_CALLS=9")
	var got []string
	for _, s := range r.ListSettings() {
		if s.Source != "default" {
			got = append(got, fmt.Sprintf("%s %v %s", s.Key, s.Value, s.Source))
		}
	}
	want := []string{"recording.enabled true console", "recording.max_bytes 2048 console", "sip.enabled false file", "sip.max_calls 9 environment"}
	if r.Err() != nil || !slices.Equal(got, want) || !r.Config.Recording.Connector {
		t.Errorf("settings %q, connector %t, error %v", got, r.Config.Recording.Connector, r.Err())
	}
}

func TestStoredSettingsStayWithinTheirLimits(t *testing.T) {
	for _, c := range []struct{ file, stored, problem string }{
		{backupKeys, `{"backup.to": ["/var/backups/sotto"]}`, ""},
		{backupKeys, `{"backup.to": ["https://s3.example/b"], "backup.bucket_credentials": "a:b"}`, ""},
		{backupKeys, `{"backup.to": ["/etc"]}`, "console.backup_directories"},
		{backupKeys, `{"backup.to": [" /etc"]}`, "console.backup_directories"},
		{backupKeys, `{"backup.to": ["/var/backups/sotto/core"]}`, "console.backup_directories"},
		{backupKeys + "backup.to = ['/mnt']", `{"backup.every_hours": 2}`, ""},
		{"", `{"backup.to": ["/var/backups/sotto"]}`, "backup.keys"},
		{"", `{"backup.keep_days": 1}`, "less than 7"},
		{"", `{"backup.keys": []}`, "not a key"},
		{"", `{"turn.secrets_file": "/etc/hostname"}`, "not a key"},
		{"", `{"turn.allow_peers": ["127.0.0.0/8"]}`, "not a key"},
		{"", `{"console.stream_targets": ["*"]}`, "not a key"},
		{"", `{"streaming.destinations": ["a=rtmps://a.rtmps.youtube.com/live2/"]}`, ""},
		{"", `{"streaming.destinations": ["a=rtmps://a.rtmps.youtube.com/live2/key"]}`, "console.stream_targets"},
		{"console.stream_targets = ['*']", `{"streaming.destinations": ["a=rtmp://example.org/live"]}`, ""},
		{"console.stream_targets = ['*']", `{"streaming.destinations": ["a=/srv/live"]}`, "console.stream_targets"},
		{"", `{"streaming.ingest_listen": "\u0000:1935"}`, "control characters"},
		{"", `{"sip.max_calls": true}`, "want"},
	} {
		if err := applyStored(t, c.file, c.stored).Err(); (err == nil) != (c.problem == "") || !strings.Contains(fmt.Sprint(err), c.problem) {
			t.Errorf("%s: got %v, want %q", c.stored, err, c.problem)
		}
	}
}

func TestNoStoredKeyNamesAFile(t *testing.T) {
	for e := range entries(Default()) {
		isPath := slices.ContainsFunc([]string{"_file", "_dir", "directory", "socket"}, func(s string) bool { return strings.HasSuffix(e.key, s) })
		if e.tag.Get("console") != "" && (isPath || isTableList(e.value.Type())) {
			t.Errorf("the console must not set %s", e.key)
		}
	}
}

func FuzzWithStored(f *testing.F) {
	f.Add("backup.to", `["/etc"]`)
	f.Add("sip.max_calls", `"12"`)
	base := newReport("f", []byte(backupKeys), nil)
	f.Fuzz(func(t *testing.T, key, value string) {
		r := base.WithStored(map[string]json.RawMessage{key: json.RawMessage(value)})
		if !slices.Equal(r.Config.Backup.Keys, base.Config.Backup.Keys) || !reflect.DeepEqual(r.Config.Console, base.Config.Console) {
			t.Error("a stored setting changed a key of the file")
		}
		for _, to := range r.Config.Backup.To {
			if r.Err() == nil && filepath.IsAbs(to) && to != "/var/backups/sotto" {
				t.Errorf("accepted %q", to)
			}
		}
	})
}
