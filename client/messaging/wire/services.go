package wire

import (
	"encoding/json"
	"net/http"
	"time"
)

// Limits of the request channel to plaintext services.
const (
	MaxServiceRequestBytes  = 256 << 10 // ciphertext
	MaxServiceResponseBytes = 16 << 20  // ciphertext
	// ChannelLifetime is how long a service accepts the key of a request channel.
	ChannelLifetime = 12 * time.Hour
	// MaxRequestDelay is how long after its encryption a service accepts a request.
	MaxRequestDelay = 5 * time.Minute
)

// Error codes of plaintext services.
const (
	CodeNoConsent    = "no_consent"
	CodeStaleChannel = "stale_channel"
)

// NoConsent returns the refusal of a request to a service that the organization has not enabled.
func NoConsent() *Problem {
	p := Errorf(CodeForbidden, "the organization has not consented to this service")
	p.Code = CodeNoConsent
	return p
}

// StaleChannel returns the refusal that makes a client create a new request channel.
func StaleChannel(cause string) *Problem {
	return &Problem{Status: http.StatusConflict, Title: http.StatusText(http.StatusConflict), Code: CodeStaleChannel, Detail: cause + "; create a new channel"}
}

// Services lists the plaintext services that the organization has consented to.
type Services struct {
	Services []string `json:"services" nullable:"false" doc:"Names of the running services, such as search."`
}

// ServiceRequest is an encrypted Call.
type ServiceRequest struct {
	ID      string `json:"id" pattern:"^[A-Za-z0-9_-]{16,64}$" doc:"Random, and new for each attempt."`
	Content Sealed `json:"content"`
}

// ServiceResponse is an encrypted Result.
type ServiceResponse struct {
	Data []byte `json:"data"`
}

// Call is the plaintext of a request.
type Call struct {
	Operation string `json:"operation"`
	// Age is the number of seconds since the client created the channel. It dates the request without
	// relying on the setting of the client's clock.
	Age   int64           `json:"age"`
	Input json.RawMessage `json:"input,omitempty"`
}

// Result is the plaintext of a response. It has one of its fields.
type Result struct {
	Output json.RawMessage `json:"output,omitempty"`
	Error  *Problem        `json:"error,omitempty"`
}

// Names and limits of the search service.
const (
	SearchService   = "search"
	SearchOperation = "query"
	MaxQueryBytes   = 1024
	MaxQueryTerms   = 32
	MaxHits         = 50
)

// Query is the input of a search.
type Query struct {
	Text   string    `json:"text"`
	Space  string    `json:"space,omitempty"`  // empty: all spaces of the user
	Sender string    `json:"sender,omitempty"` // an account
	Before time.Time `json:"before,omitzero"`
	Limit  int       `json:"limit,omitempty"` // default: 20
	// MailFrom selects incoming mail whose From field has these words. With Sender, either may match.
	MailFrom string `json:"mailFrom,omitempty"`
	// Aliases has, for words of Text, the mentions and emoji that they also match.
	Aliases map[string][]string `json:"aliases,omitempty"`
}

// Limits of Query.Aliases.
const (
	MaxAliases    = 64
	MaxAliasBytes = 323 // a mention of the longest account
)

// Hit is a message that has all terms of a query.
type Hit struct {
	Space   string   `json:"space"`
	Message Message  `json:"message"`
	Matches []string `json:"matches"` // the matching words, as the text spells them
}

// Hits is the output of a search, newest first.
type Hits struct {
	Hits []Hit `json:"hits"`
	// Next is the Before of the next page; zero: there is none.
	Next time.Time `json:"next,omitzero"`
	// Incomplete means that the query reached the service's work limit, so matches may be missing.
	Incomplete bool `json:"incomplete,omitempty"`
	// Indexing means that a searched space has messages that are not indexed yet.
	Indexing bool `json:"indexing,omitempty"`
}
