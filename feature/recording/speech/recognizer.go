package speech

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net"
	"net/http"
	"net/textproto"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Undetermined is the language tag with which the recognizer chooses the language (RFC 5646 §4.1).
const Undetermined = "und"

const (
	requestTimeout   = 20 * time.Second
	maxResponseBytes = 256 << 10
	maxRetrySeconds  = 5
	// minSamples is above one second, because some versions of whisper.cpp ignore shorter audio.
	minSamples = SampleRate * 12 / 10
)

// Config configures a Recognizer.
type Config struct {
	// URL is the endpoint. One that has no path, or ends in /v1, is completed with the standard path.
	URL    string
	Model  string
	APIKey string
	TLS    *tls.Config
}

// Recognizer is a client of POST /v1/audio/transcriptions. It is safe for concurrent use.
//
// Its errors quote nothing of a response, which could contain speech, because the appliance sees
// them. It follows no redirect.
type Recognizer struct {
	cfg       Config
	endpoint  *url.URL
	transport *http.Transport
}

// NewRecognizer does not connect.
func NewRecognizer(cfg Config) (*Recognizer, error) {
	endpoint, err := url.Parse(cfg.URL)
	if err != nil || endpoint.Host == "" {
		return nil, errors.New("the URL of the recognizer is invalid")
	}
	if path := strings.TrimRight(endpoint.Path, "/"); path == "" || strings.HasSuffix(path, "/v1") {
		endpoint.Path = strings.TrimSuffix(path, "/v1") + "/v1/audio/transcriptions"
	}
	return &Recognizer{cfg: cfg, endpoint: endpoint, transport: egress.NewTransport(cfg.TLS)}, nil
}

// Hostname returns where the audio goes.
func (r *Recognizer) Hostname() string { return r.endpoint.Hostname() }

// Transcribe returns the text of speech in a language, which is empty if there are no words.
func (r *Recognizer) Transcribe(ctx context.Context, pcm []int16, language string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	form, contentType := r.encodeForm(pcm, language)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, r.endpoint.String(), form)
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", contentType)
	request.Header["Idempotency-Key"] = nil // lets net/http retry on a connection that the server had closed
	if r.cfg.APIKey != "" {
		request.Header.Set("Authorization", "Bearer "+r.cfg.APIKey)
	}
	response, err := r.sendRequest(request)
	if err != nil {
		return "", explainFailure(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the recognizer answered with the status %d%s", response.StatusCode, suggestRemedy(response.StatusCode))
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	if err != nil {
		return "", explainFailure(err)
	}
	return parseResponse(body)
}

// sendRequest repeats the request once if a busy server asks for a short wait (RFC 9110 §10.2.3).
func (r *Recognizer) sendRequest(request *http.Request) (*http.Response, error) {
	response, err := r.transport.RoundTrip(request)
	if err != nil || response.StatusCode != http.StatusTooManyRequests && response.StatusCode != http.StatusServiceUnavailable {
		return response, err
	}
	seconds, parseErr := strconv.Atoi(response.Header.Get("Retry-After"))
	if parseErr != nil || seconds > maxRetrySeconds || !run.Sleep(request.Context(), time.Duration(max(seconds, 0))*time.Second) {
		return response, nil
	}
	response.Body.Close()
	again := request.Clone(request.Context())
	if again.Body, err = request.GetBody(); err != nil {
		return nil, err
	}
	return r.transport.RoundTrip(again)
}

func explainFailure(err error) error {
	_, isNetwork := errors.AsType[*net.OpError](err)
	_, isCertificate := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return errors.New("the recognizer did not answer in time")
	case isNetwork || isCertificate:
		return fmt.Errorf("reach the recognizer: %w", err)
	}
	return errors.New("the recognizer or a proxy closed the connection, or does not speak the protocol of the URL")
}

func suggestRemedy(status int) string {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden:
		return "; check api-key"
	case http.StatusNotFound:
		return "; check model, and the path of url, which is /inference for whisper.cpp"
	case http.StatusBadRequest, http.StatusUnprocessableEntity:
		return "; check model and languages"
	}
	return ""
}

func parseResponse(body []byte) (string, error) {
	var response struct{ Text *string }
	if json.Unmarshal(body, &response) != nil || response.Text == nil { // some versions of whisper.cpp send errors with the status 200
		return "", errors.New("the recognizer's answer is not a JSON object of at most 256 KiB with the field text")
	}
	return cleanText(*response.Text), nil
}

// encodeForm ignores errors, because a bytes.Buffer returns none.
func (r *Recognizer) encodeForm(pcm []int16, language string) (_ *bytes.Buffer, contentType string) {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	_ = form.WriteField("model", r.cfg.Model)
	_ = form.WriteField("response_format", "json")
	// With timestamps, whisper.cpp wraps lines between tokens, which can be parts of one character. Other
	// servers may refuse an unknown field.
	if strings.HasSuffix(r.endpoint.Path, "/inference") {
		_ = form.WriteField("no_timestamps", "true")
	}
	if primary, _, _ := strings.Cut(language, "-"); primary != Undetermined { // the API takes no region
		_ = form.WriteField("language", primary)
	}
	file, _ := form.CreatePart(textproto.MIMEHeader{"Content-Disposition": {multipart.FileContentDisposition("file", "speech.wav")}, "Content-Type": {"audio/wav"}})
	_, _ = file.Write(encodeWAV(pcm))
	_ = form.Close()
	return &body, form.FormDataContentType()
}

// encodeWAV returns 16-bit mono PCM, padded with silence to minSamples.
func encodeWAV(pcm []int16) []byte {
	const headerBytes, formatBytes, formatPCM, channels, sampleBytes = 44, 16, 1, 1, 2
	size := uint32(sampleBytes * max(len(pcm), minSamples))
	wav := make([]byte, 0, headerBytes+size)
	for _, field := range []any{
		[]byte("RIFF"), headerBytes - 8 + size, []byte("WAVEfmt "), uint32(formatBytes),
		[]uint16{formatPCM, channels},
		[]uint32{SampleRate, SampleRate * sampleBytes},
		[]uint16{sampleBytes, 8 * sampleBytes},
		[]byte("data"), size, pcm,
	} {
		wav, _ = binary.Append(wav, binary.LittleEndian, field) // all have a fixed size
	}
	return wav[:headerBytes+size]
}
