//go:build linux

package assistant

import (
	"errors"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/kms/servicesettings"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/modellab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestOllama(t *testing.T) {
	suite.Require(t, suite.Services)
	const answer = "The launch is on Friday. 金曜日に公開します。"
	program, address, home := suite.RequireTool(t, "ollama"), lab.ReserveAddress(t), t.TempDir()
	newCommand := func(args ...string) *exec.Cmd {
		cmd := exec.Command(program, args...)
		cmd.Env = append(os.Environ(), "HOME="+home, "OLLAMA_HOST="+address, "OLLAMA_NO_CLOUD=1")
		return cmd
	}
	server := newCommand("serve")
	must.Succeed(t, server.Start())
	t.Cleanup(func() { _, _ = server.Process.Signal(os.Interrupt), server.Wait() }) // it then stops its runner
	settings := servicesettings.Values{"url": "http://" + address, "model": "fixed", "context-tokens": "4096", "timeout-seconds": "120"}
	m := must.Get(newModel(settings, nil, slog.New(slog.DiscardHandler)))(t)
	must.WaitFor(t, "Ollama", func() bool {
		status, _, _ := m.sendRequest(t.Context(), http.MethodGet, "models", nil)
		return status == http.StatusOK
	})
	request := SummaryRequest{Messages: []SummarizedMessage{{Author: "Alice", Text: strings.Repeat("When do we launch? いつ公開しますか。\n", 200)}}}
	if _, err := summarizeMessages(t.Context(), m, request, func(int) {}); !errors.Is(err, errNotFound) {
		t.Errorf("without the model: %v", err)
	}
	weights := lab.WriteFile(t, "model.gguf", string(modellab.BuildModel(answer)))
	if out, err := newCommand("create", "fixed", "-f", lab.WriteFile(t, "Modelfile", "FROM "+weights+"\nPARAMETER num_thread 1")).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got := must.Get(summarizeMessages(t.Context(), m, request, func(int) {}))(t); got != (Summary{Percent: 100, Text: answer}) {
		t.Errorf("got %+v", got)
	}
}
