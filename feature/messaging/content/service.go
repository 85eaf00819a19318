// Package content implements the content process, which hosts the plaintext services of messaging
// (docs/administer/compliance.md).
//
// A service is a [Definition]; [Start] hosts a list of them. Each has its own KMS service account.
//
// Guarantees:
//   - A service runs only while the KMS reports consent to its type. When that ends, its context is
//     canceled and its keys are erased.
//   - The account of a request is authenticated by the KMS, not by the appliance, and the appliance can
//     neither read nor forge a request or a response.
//   - The process stores nothing but its keys and configuration, so several may run at once.
package content

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/servicesettings"
)

// Definition describes a plaintext service.
type Definition struct {
	// Name identifies the service in requests, commands and cursors, and names its key file.
	Name string
	// Type is that of its KMS account, and the one that the organization consents to.
	Type keyring.Service
	// New is called each time that consent begins. An error is logged, and New is called again.
	New func(Env) (Service, error)
	// Settings, if not nil, makes the service wait for its required settings, and restart after a change.
	Settings *servicesettings.Schema
	// ListTasks, if not nil, answers contentlink.ListTasks for the directory of the process.
	ListTasks func(dir string) []string
}

// Env is what the host gives a service.
type Env struct {
	Domain string // of the organization
	Dir    string // data directory of the process
	// Core reaches the appliance, for contentlink.Procedure.Call. The appliance is not trusted.
	Core http.RoundTripper
	Keys *Keys
	Log  *slog.Logger // never give it plaintext: the appliance relays the log of its child
	// Settings are the approved values of Definition.Settings.
	Settings servicesettings.Values
	// Dependencies tracks the servers that the service uses. The appliance reads their errors.
	Dependencies *dependency.Set
}

// Service is a running plaintext service. All fields are optional.
type Service struct {
	// Operations answer the requests of clients, by name.
	Operations map[string]Operation
	// Consume receives the changes of the organization's spaces, from their first message on. Calls for
	// different spaces are concurrent. The cursor advances when it returns nil; otherwise, and after a
	// crash, the changes are delivered again. An expired message is not delivered.
	Consume func(context.Context, contentlink.Batch) error
	// Cursor, if not empty, replaces the service's name as that of its cursor. A new name starts the
	// feed again, under the same lease.
	Cursor string
	// Run does background work until the context ends. If it fails, the service is restarted.
	Run func(context.Context) error
	// Maintain is like Run, but runs in only one process: that whose Consume, if any, receives the changes.
	Maintain func(context.Context) error
	// Check returns what is wrong with the settings, without blocking. The appliance reads it.
	Check func() error
}

// Operation answers an account's request. A *wire.Problem reaches the client encrypted; any other
// error is logged, and reported as unavailable.
type Operation func(ctx context.Context, account string, input json.RawMessage) (any, error)

// NewOperation returns an Operation that decodes its input.
func NewOperation[In, Out any](handle func(ctx context.Context, account string, in In) (Out, error)) Operation {
	return func(ctx context.Context, account string, input json.RawMessage) (any, error) {
		var in In
		if len(input) > 0 {
			if err := json.Unmarshal(input, &in); err != nil {
				return nil, wire.Errorf(wire.CodeBadRequest, "malformed input: %v", err)
			}
		}
		return handle(ctx, account, in)
	}
}
