package adminops

import (
	"context"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

// Diagnostics reports the state and the configuration of the installation.
type Diagnostics interface {
	GetHealth(ctx context.Context) Health
	RunDoctor() []Finding
	GetConfig() Configuration
	ValidateConfig(document string) ConfigValidation
}

// Health is the state of all nodes.
type Health struct {
	Nodes       []NodeHealth `json:"nodes" nullable:"false" doc:"The responding node is first."`
	Unreachable []string     `json:"unreachable" nullable:"false" doc:"Nodes that did not respond."`
}

// NodeHealth is the state of one node.
type NodeHealth struct {
	Node                 string          `json:"node"`
	Version              string          `json:"version"`
	StartedAt            time.Time       `json:"startedAt"`
	Ready                bool            `json:"ready" doc:"Whether /readyz succeeds."`
	Reason               string          `json:"reason,omitempty" doc:"Why the node is not ready."`
	Meetings             int             `json:"meetings"`
	Participants         int             `json:"participants"`
	DiskFreeBytes        int64           `json:"diskFreeBytes" doc:"-1 if unknown."`
	CertificateExpiresAt time.Time       `json:"certificateExpiresAt" doc:"Expiry of the HTTPS port's certificate."`
	Services             []ServiceHealth `json:"services" nullable:"false"`
	Alerts               []Alert         `json:"alerts" nullable:"false"`
}

// ServiceHealth is the state of a child service.
type ServiceHealth struct {
	Name   string `json:"name"`
	Ready  bool   `json:"ready"`
	Detail string `json:"detail,omitempty"`
}

// Alert is a current condition that needs an operator.
type Alert struct {
	Kind     string `json:"kind" doc:"A label of the metric sotto_fault or sotto_advice."`
	Severity string `json:"severity" enum:"critical,warning"`
	Subject  string `json:"subject"`
	Message  string `json:"message"`
	Remedy   string `json:"remedy"`
}

// Finding is the result of one check of `sotto doctor`.
type Finding struct {
	Status string `json:"status" enum:"ok,warn,fail"`
	Check  string `json:"check"`
	Found  string `json:"found"`
	Remedy string `json:"remedy,omitempty"`
}

// FindingList is the response of run-doctor.
type FindingList struct {
	Findings []Finding `json:"findings" nullable:"false"`
}

// Configuration is what the node runs with.
type Configuration struct {
	File     string `json:"file" doc:"Path of the configuration file; empty if there is none."`
	Document string `json:"document" doc:"The values in effect, as TOML, with secrets masked."`
}

// ConfigDocument is the body of validate-config.
type ConfigDocument struct {
	Document string `json:"document" maxLength:"262144" doc:"A configuration file in TOML."`
}

// ConfigValidation is the result of checking a configuration file.
type ConfigValidation struct {
	Valid        bool            `json:"valid"`
	Errors       []ConfigProblem `json:"errors" nullable:"false"`
	Warnings     []ConfigProblem `json:"warnings" nullable:"false"`
	NeedsRestart []string        `json:"needsRestart" nullable:"false" doc:"Keys that differ from the running configuration and that a reload does not apply."`
}

// ConfigProblem is an error or a warning about a configuration file.
type ConfigProblem struct {
	Line    int    `json:"line" doc:"0 if the problem has no line."`
	Key     string `json:"key"`
	Message string `json:"message"`
}

func (h handlers) registerDiagnostics() {
	available := h.Diagnostics != nil
	register(h, available, describe(adminaccess.StatusRead, "get-health", http.MethodGet, "/health", "Get the health and the current alerts of all nodes"),
		func(ctx context.Context, _ *noInput) (*body[Health], error) {
			return &body[Health]{h.Diagnostics.GetHealth(ctx)}, nil
		})
	register(h, available, describe(adminaccess.StatusRead, "run-doctor", http.MethodGet, "/doctor", "Run the checks of sotto doctor on this node"),
		func(context.Context, *noInput) (*body[FindingList], error) {
			return &body[FindingList]{FindingList{copyList(h.Diagnostics.RunDoctor())}}, nil
		})
	register(h, available, describe(adminaccess.ConfigRead, "get-config", http.MethodGet, "/config", "Get this node's configuration with secrets masked"),
		func(context.Context, *noInput) (*body[Configuration], error) {
			return &body[Configuration]{h.Diagnostics.GetConfig()}, nil
		})
	register(h, available, describe(adminaccess.ConfigRead, "validate-config", http.MethodPost, "/config/validate", "Validate a configuration file without applying it or opening the files that it names"),
		func(_ context.Context, in *body[ConfigDocument]) (*body[ConfigValidation], error) {
			result := h.Diagnostics.ValidateConfig(in.Body.Document)
			result.Errors, result.Warnings, result.NeedsRestart = copyList(result.Errors), copyList(result.Warnings), copyList(result.NeedsRestart)
			return &body[ConfigValidation]{result}, nil
		})
}
