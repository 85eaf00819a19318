package dtmf

import (
	"bytes"
	"encoding/binary"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// multimonRate is the sample rate of multimon-ng's raw format.
const multimonRate = 22050

// spandspGenerator writes the keys of its argument with the shortest timing: 40 ms on, 40 ms off.
const spandspGenerator = `
import sys
from ctypes import *
lib = CDLL("libspandsp.so.2")
lib.dtmf_tx_init.restype = c_void_p
state, samples = c_void_p(lib.dtmf_tx_init(None)), (c_int16 * 80000)()
lib.dtmf_tx_set_timing(state, 40, 40)
lib.dtmf_tx_put(state, sys.argv[1].encode(), -1)
count = lib.dtmf_tx(state, samples, len(samples))
sys.stdout.buffer.write(bytes(samples)[:2 * count])
`

// The receiver reads SpanDSP's generator, and multimon-ng reads Generate.
func TestAgainstOtherImplementations(t *testing.T) {
	suite.Require(t, suite.SIP)
	suite.RequireTool(t, "spandsp")
	suite.RequireTool(t, "multimon-ng")
	const keys = "0123456789*#ABCD1100"
	raw := must.Get(exec.Command("python3", "-c", spandspGenerator, keys).Output())(t)
	audio := prompt.Audio{Rate: 8000, Samples: make([]int16, len(raw)/2)}
	must.Get(binary.Decode(raw, binary.NativeEndian, audio.Samples))(t)
	for _, rate := range []int{8000, 16000} {
		if got, _ := receiveAll(audio.Resample(rate).Samples, rate); got != keys {
			t.Errorf("received %q at %d Hz", got, rate)
		}
	}

	audio = prompt.Audio{Rate: 8000}
	for _, key := range []byte(keys) {
		audio.Samples = slices.Concat(audio.Samples, Generate(key, 100*time.Millisecond, 8000), make([]int16, 800))
	}
	decoder := exec.Command("multimon-ng", "-q", "-a", "DTMF", "-t", "raw", "-")
	decoder.Stdin = bytes.NewReader(must.Get(binary.Append(nil, binary.NativeEndian, audio.Resample(multimonRate).Samples))(t))
	if got := strings.NewReplacer("DTMF: ", "", "\n", "").Replace(string(must.Get(decoder.Output())(t))); got != keys {
		t.Errorf("multimon-ng received %q", got)
	}
}

// Speech must not press keys. The recordings are Asterisk's prompts in five languages,
// also played 10 % slower and faster, which moves their harmonics over the keypad's frequencies.
func TestTalkOff(t *testing.T) {
	suite.Require(t, suite.SIP)
	sounds := filepath.Dir(filepath.Dir(suite.RequireTool(t, "asterisk-sounds")))
	var total time.Duration
	var falseKeys int
	must.Succeed(t, filepath.WalkDir(sounds, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".wav" {
			return err
		}
		audio, err := prompt.ParseWAV(must.Get(os.ReadFile(path))(t))
		if err != nil {
			return nil // longer than a prompt may be
		}
		for _, rate := range []int{7200, 8000, 8800} {
			samples := audio.Resample(rate).Samples
			total += time.Duration(len(samples)) * time.Second / 8000
			if keys, _ := receiveAll(samples, 8000); keys != "" {
				falseKeys += len(keys)
				t.Logf("%s at %d Hz: %q", path, rate, keys)
			}
		}
		return nil
	}))
	t.Logf("%d false keys in %v of speech", falseKeys, total.Round(time.Minute))
	if total < 5*time.Hour || float64(falseKeys) > total.Hours() {
		t.Error("want at most one false key an hour, in at least five hours")
	}
}
