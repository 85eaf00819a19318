package streamer

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// stateLifetime is how long a restart may take without ending the streams.
const stateLifetime = time.Minute

// state is the content of Config.StateFile, which is encrypted because it has stream keys.
type state struct {
	Saved   time.Time
	Streams []streamlink.Start
}

func newStateCipher(cfg Config) cipher.AEAD {
	key := cfg.Account.Seed().Derive("streaming state").Key()
	block, _ := aes.NewCipher(key[:])              // the size is valid
	aead, _ := cipher.NewGCMWithRandomNonce(block) // it is AES
	return aead
}

func saveState(cfg Config, streams []streamlink.Start) error {
	if len(streams) == 0 {
		return nil
	}
	text, err := json.Marshal(state{time.Now(), streams})
	if err != nil {
		return err
	}
	return atomicfile.Put(cfg.StateFile, newStateCipher(cfg).Seal(nil, nil, text, nil), 0o600)
}

// loadState returns the streams to resume, and removes the file.
func loadState(cfg Config) []streamlink.Start {
	text, err := os.ReadFile(cfg.StateFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var saved state
	if err = errors.Join(err, os.Remove(cfg.StateFile)); err == nil {
		text, err = newStateCipher(cfg).Open(nil, nil, text, nil)
	}
	if err == nil {
		err = json.Unmarshal(text, &saved)
	}
	if err != nil {
		cfg.Log.Warn("live streams not resumed", "err", err)
	}
	if err != nil || time.Since(saved.Saved) > stateLifetime {
		return nil
	}
	for i := range saved.Streams {
		saved.Streams[i].Resume = true
	}
	return saved.Streams
}
