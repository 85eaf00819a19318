//go:build linux

package messagingtest

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content/assistant"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/modellab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func startSummary(t *testing.T, user *messaging.Client, space *messaging.Space, text string) error {
	request := assistant.SummaryRequest{ID: "summary", Space: space.ID(), Messages: []assistant.SummarizedMessage{{Author: "Bob", Text: text}}}
	return user.Services().Call(must.Context(t), assistant.Name, assistant.StartSummary, request, nil)
}

func awaitSummary(t *testing.T, user *messaging.Client) (_ string, err error) {
	var summary assistant.Summary
	ctx, ref := must.Context(t), assistant.SummaryRef{ID: "summary"}
	for err == nil && summary.Text == "" {
		err = user.Services().Call(ctx, assistant.Name, assistant.PollSummary, ref, &summary)
	}
	return summary.Text, errors.Join(err, user.Services().Call(ctx, assistant.Name, assistant.CancelSummary, ref, nil))
}

// configureModel waits until the service uses the settings, which it tells by the model's name.
func configureModel(t *testing.T, l *messaginglab.Lab, name string, settings ...string) {
	t.Helper()
	must.Succeed(t, l.ConfigureService(must.Context(t), assistant.Name, append(settings, "model="+name)...))
	must.WaitFor(t, "the model "+name, func() bool {
		var info assistant.ModelInfo
		return l.Admin.Services().Call(must.Context(t), assistant.Name, assistant.DescribeModel, nil, &info) == nil && info.Model == name
	})
}

// P4, P9: the assistant summarizes only with consent and only for a member, and the appliance sees
// neither the text, the summary nor the API key.
func TestAssistant(t *testing.T) {
	t.Parallel()
	const apiKey = "sk-quorvane-4417"
	var hanging atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch body, _ := io.ReadAll(r.Body); {
		case r.Header.Get("Authorization") != "Bearer "+apiKey:
			w.WriteHeader(http.StatusUnauthorized)
		case strings.Contains(string(body), "Bob: hang"):
			hanging.Add(1)
			<-r.Context().Done()
			hanging.Add(-1)
		case strings.Contains(string(body), "Bob: fail"):
			http.Error(w, string(body), http.StatusInternalServerError)
		default:
			fmt.Fprintf(w, `{"choices":[{"message":{"content":"plinthar %d"}}]}`, strings.Count(string(body), "vexmoor"))
		}
	}))
	t.Cleanup(server.Close)
	l := messaginglab.Start(t, "")
	alice, bob := l.Admin, must.Get(l.SignUp(must.Context(t), "Bob"))(t)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "Plans"}))(t)
	if err := startSummary(t, alice, space, "vexmoor"); !errors.Is(err, messaging.ErrNoConsent) {
		t.Fatalf("before the consent: %v", err)
	}
	must.Succeed(t, l.EnableService(must.Context(t), assistant.Name))
	if out, err := l.Run(must.Context(t), "kms", "settings", "set", "assistant", "url="+server.URL, "model=m", "--config", l.ConfigFile); err == nil || !strings.Contains(out, "officer") {
		t.Errorf("settings without an officer: %v %s", err, out)
	}
	expectCode(t, startSummary(t, alice, space, "vexmoor"), assistant.CodeNoModel)
	configureModel(t, l, "small", "url="+server.URL, "api-key=@"+lab.WriteFile(t, "key", apiKey+"\n"))

	expectCode(t, startSummary(t, bob, space, "vexmoor"), wire.CodeForbidden)
	must.Succeed(t, startSummary(t, alice, space, "vexmoor and vexmoor"))
	_, err := awaitSummary(t, bob)
	expectCode(t, err, wire.CodeNotFound)
	expectOutput(t, must.Get(awaitSummary(t, alice))(t), "plinthar 2")

	must.Succeed(t, space.Members().Add(must.Context(t), bob.Account()), startSummary(t, bob, space, "vexmoor"), space.Members().Remove(must.Context(t), bob.Account()))
	_, err = awaitSummary(t, bob)
	expectCode(t, err, wire.CodeForbidden)
	must.Succeed(t, startSummary(t, alice, space, "fail with vexmoor"))
	_, err = awaitSummary(t, alice)
	expectCode(t, err, assistant.CodeModelFailed)
	expectNoSecrets(t, l, map[string][]byte{"text": []byte("vexmoor"), "summary": []byte("plinthar"), "API key": []byte(apiKey)}, space.ID())

	must.Succeed(t, startSummary(t, alice, space, "hang"))
	must.WaitFor(t, "the model's request", func() bool { return hanging.Load() == 1 })
	send(t, space, "messages do not wait for the model")
	expectOutput(t, must.Get(l.Run(must.Context(t), "kms", "consent", "assistant", "off", "--config", l.ConfigFile))(t), "consent summarizer off")
	withdrawConsent(t, l, assistant.Name, "summarizer", alice, space)
	must.WaitFor(t, "the end of the model's request", func() bool { return hanging.Load() == 0 })
	if _, err := awaitSummary(t, alice); !errors.Is(err, messaging.ErrNoConsent) {
		t.Errorf("after the withdrawal: %v", err)
	}
}

// P9 with llama.cpp's server: a dead server, a wrong key, and a text that overflows its context.
func TestAssistantWithLlamaServer(t *testing.T) {
	suite.Require(t, suite.Services)
	const answer = "The launch is on Friday. 金曜日に公開します。"
	program, address := suite.RequireTool(t, "llama-server"), lab.ReserveAddress(t)
	l := messaginglab.Start(t, "")
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t)
	must.Succeed(t, l.EnableService(must.Context(t), assistant.Name))
	awaitFault := func(value int) {
		t.Helper()
		series := fmt.Sprint(`sotto_fault{fault="service_failing"} `, value)
		must.WaitFor(t, series, func() bool { return strings.Contains(must.Get(l.Metrics(must.Context(t)))(t), series) })
	}
	configureModel(t, l, "first", "url=http://"+address, "api-key=wrong", "context-tokens=16384")
	awaitFault(1)
	report, _ := l.Run(must.Context(t), "doctor", "--config", l.ConfigFile) // it fails because of the fault
	expectOutput(t, report, "the connection to the model server fails")

	host, port, _ := net.SplitHostPort(address)
	model := lab.WriteFile(t, "model.gguf", string(modellab.BuildModel(answer)))
	lab.StartProcess(t, nil, exec.Command(program, "--model", model, "--host", host, "--port", port, "--api-key", "right", "--threads", "1"))
	must.WaitFor(t, "the refusal of the key", func() bool {
		status, _ := l.Run(must.Context(t), "content", "status", "--config", l.ConfigFile)
		return strings.Contains(status, "refuses the API key")
	})
	configureModel(t, l, "second", "api-key=right")
	must.Succeed(t, startSummary(t, l.Admin, space, strings.Repeat("When do we launch? いつ公開しますか。\n", 400)))
	if got := must.Get(awaitSummary(t, l.Admin))(t); got != answer {
		t.Errorf("got %q", got)
	}
	awaitFault(0)
}
