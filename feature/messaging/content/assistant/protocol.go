package assistant

// Names and limits of the assistant (docs/reference/messaging-services.md#assistant).
const (
	Name               = "assistant"
	DescribeModel      = "describe"
	StartSummary       = "summarize"
	PollSummary        = "poll"
	CancelSummary      = "cancel"
	MaxSummaryMessages = 2000
)

// Error codes of the assistant.
const (
	CodeNoModel      = "no_model"
	CodeModelFailed  = "model_failed"
	CodeModelTimeout = "model_timeout"
	CodeBusy         = "assistant_busy"
)

// ModelInfo tells a user where a conversation would be sent. It is empty without a model.
type ModelInfo struct {
	Model string `json:"model,omitempty"`
	Host  string `json:"host,omitempty"`
}

// SummaryRef names a summary of the calling account.
type SummaryRef struct {
	ID string `json:"id"`
}

// SummaryRequest starts a summary, unless one has its ID.
type SummaryRequest struct {
	ID       string              `json:"id"`
	Space    string              `json:"space"`
	Language string              `json:"language,omitempty"`
	Messages []SummarizedMessage `json:"messages"`
}

// SummarizedMessage is a message as the user's client shows it.
type SummarizedMessage struct {
	Author string `json:"author"`
	Text   string `json:"text"`
}

// Summary is the state of a summary. Text is empty until it is complete.
type Summary struct {
	Percent   int    `json:"percent"`
	Text      string `json:"text,omitempty"`
	Truncated bool   `json:"truncated,omitempty"` // an answer of the model reached its limit
}
