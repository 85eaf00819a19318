package sipserver

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const stolenSecret, nextSecret, phonePassword = "stolen", "next", "classified-desk"

// createDatabase returns a gateway's directory whose database has an account under stolenSecret.
func createDatabase(t *testing.T) store.Config {
	dir := t.TempDir()
	cfg := store.Config{Database: filepath.Join(dir, "sip.db"), Dir: dir, Key: deriveKey(stolenSecret)}
	s := must.Get(store.Open(t.Context(), cfg))(t)
	must.Succeed(t, s.PutAccount(t.Context(), store.Account{Username: "desk", Password: phonePassword}), s.Close())
	return cfg
}

// expectPassword opens the database as a gateway does at its start.
func expectPassword(t *testing.T, dir string, settings config.SIP) {
	t.Helper()
	p := process{Config: Config{Dir: dir, Log: slog.New(slog.DiscardHandler)}, settings: settings, separate: true, monitor: &monitor{}}
	s := must.Get(p.openStore(t.Context(), service.SIPData(dir, "").LossMarker()))(t)
	if account, _ := s.Snapshot().Account("desk"); account.Password != phonePassword {
		t.Errorf("account: %+v", account)
	}
	must.Succeed(t, s.Close())
}

func expectWrongKey(t *testing.T, cfg store.Config, secret string) {
	t.Helper()
	cfg.Key = deriveKey(secret)
	if _, err := store.Open(t.Context(), cfg); !errors.Is(err, store.ErrWrongKey) {
		t.Errorf("with the key %q: %v", secret, err)
	}
}

func TestKeyReplacementSurvivesAnInterruption(t *testing.T) {
	for steps, name := range []string{"before any change", "after the next key is stored", "after the transaction"} {
		for then, starts := range map[string]bool{"a start": true, "a repetition": false} {
			t.Run(name+", then "+then, func(t *testing.T) {
				cfg := createDatabase(t)
				must.Succeed(t, os.WriteFile(filepath.Join(cfg.Dir, datadir.SIPSecretKey), []byte(stolenSecret+"\n"), 0o600))
				if steps > 0 {
					must.Succeed(t, os.WriteFile(filepath.Join(cfg.Dir, datadir.SIPNextSecretKey), []byte(nextSecret+"\n"), 0o600))
				}
				if steps > 1 {
					cfg.Key = deriveKey(nextSecret)
					must.Succeed(t, store.ReplaceKey(t.Context(), cfg, deriveKey(stolenSecret)))
				}
				if starts {
					expectPassword(t, cfg.Dir, config.SIP{})
				}
				must.Succeed(t, ReplaceKey(t.Context(), cfg.Dir, config.SIP{}, nil))
				expectWrongKey(t, cfg, stolenSecret)
				expectWrongKey(t, cfg, nextSecret)
				expectPassword(t, cfg.Dir, config.SIP{})
			})
		}
	}
}

func TestConfiguredKeyIsReplaced(t *testing.T) {
	cfg, settings := createDatabase(t), config.SIP{SecretKey: nextSecret}
	expectRefusal := func(previous []byte, want string) {
		t.Helper()
		if err := ReplaceKey(t.Context(), cfg.Dir, settings, previous); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with the previous key %q: got %v, want an error with %q", previous, err, want)
		}
	}
	expectRefusal(nil, "--previous-key")
	expectRefusal([]byte(nextSecret+"\n"), "a new value")
	expectRefusal([]byte("another"), store.ErrWrongKey.Error())
	running := must.Get(dirlock.Lock(cfg.Dir))(t)
	expectRefusal([]byte(stolenSecret), "stop the gateway")
	must.Succeed(t, running.Release(), ReplaceKey(t.Context(), cfg.Dir, settings, []byte(stolenSecret+"\n")))
	expectWrongKey(t, cfg, stolenSecret)
	expectPassword(t, cfg.Dir, settings)
}
