// Package assistant implements the plaintext service that has a language model summarize
// conversations (docs/use/assistant.md). List [Definition] in the content process.
//
// Guarantees:
//   - It can fetch no key of a space. The model receives only the text that a member's client submits.
//   - It has no operation that posts or schedules, and offers the model no tools, so no text can
//     cause an action.
//   - A summary is returned only to the account that requested it, while that is a member.
//   - No log message or health finding quotes a conversation or the model.
package assistant

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

const maxIDBytes = 64

// Schema has the assistant's settings. Without a URL it makes no summaries.
var Schema = servicesettings.Schema{
	Service: Name, Type: keyring.Summarizer,
	Fields: []servicesettings.Field{
		{Name: "url", Kind: servicesettings.URL},
		{Name: "model", Kind: servicesettings.Text},
		{Name: "api-key", Kind: servicesettings.Secret},
		{Name: "context-tokens", Kind: servicesettings.Number, Default: "4096", Min: 2048, Max: 1 << 20},
		{Name: "timeout-seconds", Kind: servicesettings.Number, Default: "300", Min: 1, Max: 1800},
		{Name: "roots", Kind: servicesettings.Roots},
		{Name: servicesettings.AllowHTTP, Kind: servicesettings.Flag},
	},
	Validate: func(v servicesettings.Values) error {
		if v["url"] != "" && v["model"] == "" {
			return errors.New("model is required with a url")
		}
		return nil
	},
}

// Definition is the assistant service.
var Definition = content.Definition{Name: Name, Type: keyring.Summarizer, Settings: &Schema, New: newService}

type service struct {
	keys  *content.Keys
	model *model // nil: none is configured
	jobs  *jobTable
}

func newService(env content.Env) (out content.Service, err error) {
	s := &service{keys: env.Keys, jobs: newJobTable()}
	out.Operations = map[string]content.Operation{
		DescribeModel: content.NewOperation(s.describeModel),
		StartSummary:  content.NewOperation(s.startSummary),
		PollSummary:   content.NewOperation(s.pollSummary),
		CancelSummary: content.NewOperation(s.cancelSummary),
	}
	if env.Settings["url"] == "" {
		return out, nil
	}
	if s.model, err = newModel(env.Settings, env.Dependencies, env.Log); err != nil {
		return out, err
	}
	out.Run = func(ctx context.Context) error {
		defer s.model.server.Remove()
		s.model.monitorServer(ctx)
		s.jobs.close()
		return nil
	}
	return out, nil
}

func (s *service) describeModel(context.Context, string, struct{}) (ModelInfo, error) {
	if s.model == nil {
		return ModelInfo{}, nil
	}
	return ModelInfo{Model: s.model.name, Host: s.model.base.Hostname()}, nil
}

func (s *service) startSummary(ctx context.Context, account string, in SummaryRequest) (none struct{}, _ error) {
	hasText := func(m SummarizedMessage) bool { return strings.TrimSpace(m.Text) != "" }
	switch {
	case s.model == nil:
		return none, newProblem(CodeNoModel, "no language model is configured")
	case in.ID == "" || len(in.ID) > maxIDBytes || !slices.ContainsFunc(in.Messages, hasText):
		return none, wire.Errorf(wire.CodeBadRequest, "a summary needs an id of at most %d bytes, and a message with text", maxIDBytes)
	case len(in.Messages) > MaxSummaryMessages:
		return none, wire.Errorf(wire.CodeTooLarge, "a summary covers at most %d messages", MaxSummaryMessages)
	}
	if err := s.checkMembership(ctx, account, in.Space); err != nil {
		return none, err
	}
	return none, s.jobs.startJob(jobKey{account, in.ID}, in.Space, func(ctx context.Context, reportProgress func(int)) (Summary, error) {
		return summarizeMessages(ctx, s.model, in, reportProgress)
	})
}

func (s *service) pollSummary(ctx context.Context, account string, in SummaryRef) (Summary, error) {
	j := s.jobs.renewJob(jobKey{account, in.ID})
	if j == nil {
		return Summary{}, errNoJob()
	}
	summary, err := j.awaitResult(ctx)
	if err == nil {
		err = s.checkMembership(ctx, account, j.space)
	}
	return summary, err
}

func (s *service) cancelSummary(_ context.Context, account string, in SummaryRef) (struct{}, error) {
	s.jobs.removeJob(jobKey{account, in.ID})
	return struct{}{}, nil
}

func (s *service) checkMembership(ctx context.Context, account, space string) error {
	listed, err := s.keys.FilterSpaces(ctx, account, []string{space})
	if err == nil && len(listed) == 0 {
		return wire.Errorf(wire.CodeForbidden, "the account is not a member of this space, or another organization hosts it")
	}
	return err
}

// newProblem uses a status that clients do not retry.
func newProblem(code, detail string) *wire.Problem {
	return &wire.Problem{Status: http.StatusConflict, Title: http.StatusText(http.StatusConflict), Code: code, Detail: detail}
}
