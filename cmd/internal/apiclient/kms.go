package apiclient

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
)

// protocolPrefix matches the status and the code with which the text of a wire.Error starts.
var protocolPrefix = regexp.MustCompile(`^wire: \d+ ([a-z]+_[a-z_]+: )?`)

// KMS calls the operator socket of a running KMS.
type KMS struct {
	Socket      string
	OfficerFile string // file with an officer's credential, or a recovery kit; -: standard input; empty: none
}

// Call posts in as JSON, or sends a GET request if in is nil, and decodes the response into out.
func (k KMS) Call(path string, in, out any) error {
	method, body := http.MethodGet, io.Reader(nil)
	if in != nil {
		text, err := json.Marshal(in)
		if err != nil {
			return err
		}
		method, body = http.MethodPost, bytes.NewReader(text)
	}
	request, err := http.NewRequestWithContext(context.Background(), method, "http://kms/v1/"+path, body)
	if err != nil {
		return err
	}
	if k.OfficerFile != "" {
		credential, err := k.readCredential()
		if err != nil {
			return err
		}
		request.Header.Set("Authorization", "Bearer "+credential)
	}
	transport := unixsock.Transport(k.Socket)
	defer transport.CloseIdleConnections()
	resp, err := transport.RoundTrip(request)
	if dial := (*net.OpError)(nil); errors.As(err, &dial) {
		return fmt.Errorf("kms: cannot connect to %s; is the KMS running, and may this user access it? %w", k.Socket, err)
	}
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	response, err := io.ReadAll(io.LimitReader(resp.Body, 16<<20))
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return errors.New(protocolPrefix.ReplaceAllString(strings.TrimSpace(string(response)), "kms: "))
	}
	return json.Unmarshal(response, out)
}

func (k KMS) readOfficerFile() ([]byte, error) {
	file, err := recoverykit.Open(k.OfficerFile)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(file)
}

func (k KMS) readCredential() (string, error) {
	text, err := k.readOfficerFile()
	if err != nil {
		return "", err
	}
	kit, err := recoverykit.Parse(text)
	switch {
	case errors.Is(err, recoverykit.ErrNotKit):
		if words := strings.Fields(string(textfile.Decode(text))); len(words) == 1 {
			return words[0], nil
		}
		return "", fmt.Errorf("kms: %s contains neither an officer's credential nor a recovery kit", k.OfficerFile)
	case err != nil:
		return "", err
	case kit.OfficerKey == "":
		return "", errors.New("kms: the recovery kit has no officer key; use the file of an officer")
	}
	return kit.OfficerKey, nil
}
