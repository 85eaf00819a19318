package assistant

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"unicode"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

const maxAnswerBytes = 16 << 10

// These texts are health findings, which the console translates.
var (
	errUnreachable = errors.New("the connection to the model server fails")
	errCertificate = errors.New("the certificate of the model server is not trusted")
	errTimeout     = errors.New("the model did not answer in time")
	errBusy        = errors.New("the model server is busy or is loading its model")
	errAPIKey      = errors.New("the model server refuses the API key")
	errNotFound    = errors.New("the model server knows no such model or path")
	errMalformed   = errors.New("the response of the model server is not a chat completion")
	errNoText      = errors.New("the model returned no text; turn off its reasoning, or raise context-tokens")
	errContext     = errors.New("the context of the model is too small")
)

// overflowSyntax matches the errors of llama.cpp, vLLM and Ollama, which share no code or status.
var overflowSyntax = lazyregexp.New(`(?i)context[ _](size|length|window)|max(imum)?[ _]model[ _]len`)

var (
	unsupportedSyntax = lazyregexp.New(`(?i)unsupported|not support`)
	headingSyntax     = lazyregexp.New(`(?m)^#{1,6} +`)
)

func refusesParameter(status int, body []byte, name string) bool {
	return status == http.StatusBadRequest && bytes.Contains(body, []byte(name)) && unsupportedSyntax().Match(body)
}

// messageContent is a string, or the text of an array of parts without the reasoning.
type messageContent string

// UnmarshalJSON implements json.Unmarshaler.
func (c *messageContent) UnmarshalJSON(data []byte) error {
	var parts []struct{ Type, Text string }
	if json.Unmarshal(data, &parts) != nil {
		return json.Unmarshal(data, (*string)(c))
	}
	var text strings.Builder
	for _, part := range parts {
		if part.Type == "text" {
			text.WriteString(part.Text)
		}
	}
	*c = messageContent(text.String())
	return nil
}

type completion struct {
	text      string
	truncated bool
}

// parseCompletion returns the answer as inert text. No error quotes the response.
func parseCompletion(status int, body []byte) (completion, error) {
	var response struct {
		Choices []struct {
			Message      struct{ Content messageContent }
			FinishReason string `json:"finish_reason"`
		}
	}
	if status != http.StatusOK || json.Unmarshal(body, &response) != nil || len(response.Choices) == 0 {
		return completion{}, classifyFailure(status, body)
	}
	choice := response.Choices[0]
	text := sanitizeAnswer(removeReasoning(string(choice.Message.Content)))
	switch {
	case text == "":
		return completion{}, errNoText
	case len(text) > maxAnswerBytes:
		return completion{strings.ToValidUTF8(text[:maxAnswerBytes], ""), true}, nil
	}
	return completion{text, choice.FinishReason == "length" || choice.FinishReason == "content_filter"}, nil
}

func classifyFailure(status int, body []byte) error {
	switch {
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		return errAPIKey
	case status == http.StatusGatewayTimeout:
		return errTimeout
	case status == http.StatusNotFound:
		return errNotFound
	case status == http.StatusTooManyRequests, status == http.StatusBadGateway, status == http.StatusServiceUnavailable:
		return errBusy
	case status == http.StatusRequestEntityTooLarge, overflowSyntax().Match(body):
		return errContext
	case status == http.StatusOK:
		return errMalformed
	}
	return fmt.Errorf("the model server answered with status %d", status)
}

// removeReasoning handles servers that leave a model's reasoning in the content. The opening tag is
// missing if the chat template supplies it, and the closing one if the model ran out of tokens.
func removeReasoning(text string) string {
	if _, answer, found := strings.Cut(text, "</think>"); found {
		return answer
	}
	if strings.HasPrefix(strings.TrimSpace(text), "<think>") {
		return ""
	}
	return text
}

// sanitizeAnswer removes whatever could end a code block, mention an account or hide text.
func sanitizeAnswer(text string) string {
	text = strings.Map(func(r rune) rune {
		switch {
		case r == '\n', r == '\t', unicode.Is(unicode.Join_Control, r):
			return r
		case r == '`', !unicode.IsGraphic(r):
			return -1
		}
		return r
	}, headingSyntax().ReplaceAllString(text, ""))
	return strings.TrimSpace(strings.ReplaceAll(strings.ReplaceAll(text, "**", ""), "<@", "< @"))
}
