package streamer

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
)

func FuzzParseOrder(f *testing.F) {
	for text, valid := range map[string]bool{
		`{"stream":"s","label":"tube (h)","key":"s3cret","layout":"grid"}`: true,
		`{"stream":"other","label":"tube (h)","key":"s3cret"}`:             false,
		`{"stream":"s","label":"tube (elsewhere)","key":"s3cret"}`:         false,
		`{"stream":"s","label":"tube (h)","key":["s3cret"]}`:               false,
	} {
		if _, err := parseOrder([]byte(text), "s", "tube (h)"); (err == nil) != valid {
			f.Errorf("%s: %v", text, err)
		}
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		order, err := parseOrder(text, "s", "tube (h)")
		if err == nil && (order.Stream != "s" || order.Label != "tube (h)") || err != nil && (order.Key != "" || strings.Contains(err.Error(), "s3cret")) {
			t.Errorf("%+v, %v", order, err)
		}
	})
}

func TestStateIsEncryptedAndUsedOnce(t *testing.T) {
	dir := t.TempDir()
	account, err := connectorauth.Open(connectorauth.Config{Type: "streaming", KeyFile: filepath.Join(dir, "key")})
	if err != nil {
		t.Fatal(err)
	}
	cfg := Config{Account: account, StateFile: filepath.Join(dir, "state"), Log: slog.New(slog.DiscardHandler)}
	if err := saveState(cfg, []streamlink.Start{{ID: "s", Key: "s3cret"}}); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(cfg.StateFile); err != nil || bytes.Contains(text, []byte("s3cret")) {
		t.Errorf("%q, %v", text, err)
	}
	if got := loadState(cfg); len(got) != 1 || got[0].Key != "s3cret" || !got[0].Resume || loadState(cfg) != nil {
		t.Errorf("%+v", got)
	}
}
