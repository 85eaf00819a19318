package kms_test

import (
	"context"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

type echoCommands struct{}

func (echoCommands) RunCommand(_ context.Context, caller wire.Caller, permissions string, command wire.Command) (string, error) {
	return caller.User + " " + permissions + " " + command.Name, nil
}

func (echoCommands) RunServiceCommand(_ context.Context, caller wire.Caller, command wire.Command) (string, error) {
	return "service " + caller.Service + " " + command.Name, nil
}

// TestCommandToken checks that only the session's own cloud token states its permissions.
func TestCommandToken(t *testing.T) {
	l := newLab(t, kms.Config{})
	server, err := kms.New(l.cfg, kms.Parts{Keys: struct{ kms.Keys }{}, Resources: struct{ kms.Resources }{}, Tokens: l.issuer.Verifier(), Commands: echoCommands{}}, l.identities...)
	must.Succeed(t, err)
	l.mu.Lock()
	l.server = server
	l.mu.Unlock()
	alice := newUser(t, "u_alice")
	session := l.client(alice)
	command := func(edit func(*token.Claims)) wire.Command {
		return wire.Command{Name: "get-state", Token: wire.NewBearer(l.token(&user{name: alice.name, key: alice.key, life: time.Hour, edit: func(c *token.Claims) {
			c.Audience, c.Role = token.Cloud, "sees-keys"
			edit(c)
		}}))}
	}
	valid := command(func(*token.Claims) {})
	if output, err := session.RunCommand(t.Context(), valid); err != nil || output != "u_alice sees-keys get-state" {
		t.Errorf("output %q, error %v", output, err)
	}
	for name, edit := range map[string]func(*token.Claims){
		"user":     func(c *token.Claims) { c.Subject = "u_bob" },
		"device":   func(c *token.Claims) { c.Device = "d_other" },
		"domain":   func(c *token.Claims) { c.Domain = "example.net" },
		"audience": func(c *token.Claims) { c.Audience = token.KMS },
		"expired":  func(c *token.Claims) { c.Expires = time.Now().Add(-time.Hour) },
	} {
		t.Run(name, func(t *testing.T) {
			_, err := session.RunCommand(t.Context(), command(edit))
			wants(t, err, wire.StatusUnauthorized)
		})
	}
	service := newUser(t, alice.name)
	service.edit = func(c *token.Claims) { c.Service = "index" }
	if output, err := l.client(service).RunCommand(t.Context(), valid); err != nil || output != "service index get-state" {
		t.Errorf("a service with a user's token: output %q, error %v", output, err)
	}
}
