// Package speechtest has speech from espeak-ng, and pocketsphinx behind the transcription API.
package speechtest

import (
	"bytes"
	"crypto/rand"
	"embed"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/thesyncim/gopus"

	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	// SampleRate is that of all PCM here, and FrameSamples the length of an Opus packet.
	SampleRate   = 16000
	FrameSamples = SampleRate / 50
)

// model limits the vocabulary, because pocketsphinx understands little of a synthetic voice, and would
// load its whole dictionary for each request.
//
//go:embed model
var model embed.FS

// Synthesize returns a text as spoken by espeak-ng.
func Synthesize(t testing.TB, text string) []int16 {
	t.Helper()
	suite.SkipIfShort(t)
	wav := must.Get(exec.Command(suite.RequireTool(t, "espeak-ng"), "-v", "en-us", "-s", "140", "--stdout", text).Output())(t)
	return audiotest.Unmarshal(audiotest.RunFFmpeg(t, wav, "-i", "-", "-ar", strconv.Itoa(SampleRate), "-f", "s16le", "-"))
}

// EncodeOpus returns packets of 20 ms.
func EncodeOpus(t testing.TB, pcm []int16) (packets [][]byte) {
	t.Helper()
	encoder := must.Get(gopus.NewEncoder(gopus.EncoderConfig{SampleRate: SampleRate, Channels: 1, Application: gopus.ApplicationVoIP}))(t)
	must.Succeed(t, encoder.SetFrameSize(FrameSamples), encoder.SetBitrate(32000), encoder.SetComplexity(1))
	for frame := range slices.Chunk(pcm[:len(pcm)/FrameSamples*FrameSamples], FrameSamples) {
		packet := make([]byte, 400)
		packets = append(packets, packet[:must.Get(encoder.EncodeInt16(frame, packet))(t)])
	}
	return packets
}

// Recognizer understands "open|close|review the window|budget|schedule today|tomorrow|on monday".
type Recognizer struct {
	URL, APIKey string
	// Marker follows the words of each answer, so that a test can search for them.
	Marker string
	// Failing makes it answer with an error that contains Marker. While Hold is locked, it hangs.
	Failing atomic.Bool
	Hold    sync.Mutex
	// Passages counts the requests that were not silent, and AnsweredAt is when the last was answered.
	Passages   atomic.Int64
	AnsweredAt atomic.Pointer[time.Time]

	program, dir string
}

// StartRecognizer serves a Recognizer on loopback until the test ends.
func StartRecognizer(t testing.TB) *Recognizer {
	t.Helper()
	suite.SkipIfShort(t)
	r := &Recognizer{APIKey: rand.Text(), Marker: rand.Text(), program: suite.RequireTool(t, "pocketsphinx_continuous"), dir: t.TempDir()}
	must.Succeed(t, os.CopyFS(r.dir, model))
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/audio/transcriptions", r.serveTranscription)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	r.URL = server.URL
	return r
}

func (r *Recognizer) serveTranscription(w http.ResponseWriter, request *http.Request) {
	file, _, err := request.FormFile("file")
	switch {
	case request.Header.Get("Authorization") != "Bearer "+r.APIKey:
		w.WriteHeader(http.StatusUnauthorized)
	case err != nil || request.FormValue("model") == "" || request.FormValue("language") != "en":
		w.WriteHeader(http.StatusUnprocessableEntity)
	default:
		text, err := r.transcribeWAV(file)
		if err != nil || r.Failing.Load() {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_ = json.NewEncoder(w).Encode(map[string]string{"text": text}) // the client may have given up
	}
}

func (r *Recognizer) transcribeWAV(file io.Reader) (string, error) {
	const headerBytes = 44
	wav, err := io.ReadAll(file)
	if err != nil || len(bytes.TrimRight(wav, "\x00")) <= headerBytes {
		return " [BLANK_AUDIO]\n", err
	}
	r.Passages.Add(1)
	r.Hold.Lock()
	defer r.Hold.Unlock()
	if err := os.WriteFile(filepath.Join(r.dir, "speech.wav"), wav, 0o600); err != nil {
		return "", err
	}
	cmd := exec.Command(r.program, "-infile", "speech.wav", "-jsgf", "model/grammar", "-dict", "model/dictionary", "-dither", "yes", "-seed", "1", "-logfn", os.DevNull)
	cmd.Dir = r.dir
	words, err := cmd.Output()
	r.AnsweredAt.Store(new(time.Now()))
	return " " + string(words) + " " + r.Marker + "\n", err
}
