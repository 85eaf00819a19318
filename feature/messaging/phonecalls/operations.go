package phonecalls

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// PhoneCall is a telephone call of an account.
type PhoneCall struct {
	ID string `json:"id"`
	phoneline.Party
	Started    time.Time `json:"started"`
	State      string    `json:"state" enum:"ringing,answered,missed,declined,dialing,placed" doc:"The last two are those of outgoing calls."`
	Seconds    int64     `json:"seconds,omitempty" doc:"Duration, as the client that carried the call has reported it."`
	Unseen     bool      `json:"unseen,omitempty" doc:"You have missed the call, and have not acknowledged that."`
	ValidForMs int64     `json:"validForMs,omitempty" doc:"After this time the state can change without an event."`
}

// PhoneCalls lists calls, the newest first.
type PhoneCalls struct {
	Calls []PhoneCall `json:"calls" nullable:"false"`
}

// NewPhoneCall prepares an outgoing call.
type NewPhoneCall struct {
	Number string `json:"number" minLength:"1" maxLength:"128" doc:"An extension or a number, which the gateway validates."`
	Beside string `json:"beside,omitempty" pattern:"^[A-Za-z0-9_-]{1,64}$" doc:"ID of the call that may be transferred to this one."`
}

// PhoneCallChange is an action of the account.
type PhoneCallChange struct {
	Action  string `json:"action" enum:"decline,acknowledge,end" doc:"acknowledge also covers earlier missed calls."`
	Seconds int64  `json:"seconds,omitempty" minimum:"0" maximum:"172800" doc:"With end: the duration."`

	TransferredNumber string `json:"transferredNumber,omitempty" maxLength:"128" doc:"With end: the party that a transfer has connected, which gets an entry of its own."`
}

type changeInput struct {
	ID   string `path:"id" pattern:"^[A-Za-z0-9_-]{1,64}$"`
	Body PhoneCallChange
}

// Register adds the operations to the API. They are closed to bots and OAuth clients.
func (s *Service) Register(server *api.Server) {
	registerForPeople(server, api.Operation("get-phone-line", http.MethodGet, "/phone", "Get your extension and number"),
		func(ctx context.Context, _ string, _ *struct{}) (phoneline.Line, error) {
			claims := api.CallerOf(ctx).Claims
			line, err := s.cfg.Lines.FindLine(ctx, claims.Subject)
			if err != nil {
				return line, wire.Errorf(wire.CodeUnavailable, "the SIP gateway does not respond")
			}
			if line.Emergency {
				line.EmergencyPass = s.cfg.Lines.IssueEmergencyPass(claims.Subject, claims.Device)
			}
			return line, nil
		})
	registerForPeople(server, api.Operation("list-phone-calls", http.MethodGet, "/phone/calls", "List your latest telephone calls"),
		func(ctx context.Context, actor string, _ *struct{}) (PhoneCalls, error) { return s.List(ctx, actor) })
	registerForPeople(server, api.Operation("prepare-phone-call", http.MethodPost, "/phone/calls", "Prepare a telephone call"),
		func(ctx context.Context, actor string, in *struct{ Body NewPhoneCall }) (PhoneCall, error) {
			return s.Prepare(ctx, actor, in.Body)
		})
	registerForPeople(server, api.Operation("change-phone-call", http.MethodPatch, "/phone/calls/{id}", "Decline, acknowledge or end a telephone call"),
		func(ctx context.Context, actor string, in *changeInput) (PhoneCall, error) {
			return s.Change(ctx, actor, in.ID, in.Body)
		})
}

func registerForPeople[I, O any](server *api.Server, op huma.Operation, handle func(context.Context, string, *I) (O, error)) {
	api.Register(server, op, func(ctx context.Context, actor string, in *I) (*api.Body[O], error) {
		if wire.IsBot(actor) {
			return nil, wire.Errorf(wire.CodeForbidden, "a bot cannot take part in calls")
		}
		if err := api.CallerOf(ctx).RequireFeature(featureswitch.Telephone); err != nil {
			return nil, err
		}
		return api.Reply(handle(ctx, actor, in))
	})
}

// List returns the history of an account.
func (s *Service) List(ctx context.Context, account string) (out PhoneCalls, err error) {
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		recent, err := readRecent(tx, account)
		out.Calls = make([]PhoneCall, len(recent))
		for i, c := range recent {
			out.Calls[i] = c.describe(s.cfg.Now())
		}
		return err
	})
	return out, err
}

// Prepare records an outgoing call. Its ID is what entitles a signaling session to call as the user,
// because an OAuth client can also have a session of the account.
func (s *Service) Prepare(ctx context.Context, account string, in NewPhoneCall) (PhoneCall, error) {
	now := s.cfg.Now()
	c := call{
		account: account, id: id.Secret(), state: phoneline.Dialing, number: cleanText(in.Number), beside: in.Beside,
		started: now.UnixMicro(), expires: now.Add(dialLease).UnixMicro(),
	}
	if c.number == "" {
		return PhoneCall{}, wire.Errorf(wire.CodeBadRequest, "the number is empty")
	}
	return c.describe(now), s.cfg.Database.Update(ctx, c.insert)
}

// Change applies an action. One that does not suit the call's state has no effect.
func (s *Service) Change(ctx context.Context, account, callID string, in PhoneCallChange) (PhoneCall, error) {
	now := s.cfg.Now()
	c, err := s.updateCall(ctx, account, callID, func(tx *store.Tx, c *call) (err error) {
		switch state := c.stateAt(now); {
		case in.Action == "decline" && state == phoneline.Ringing:
			c.state = phoneline.Declined
		case in.Action == "end" && (state == phoneline.Answered || state == phoneline.Placed):
			if number := cleanText(in.TransferredNumber); number != "" && c.seconds == 0 {
				err = call{account: account, id: id.Secret(), state: phoneline.Answered, number: number, started: c.started + 1}.insert(tx)
			}
			c.seconds = in.Seconds
		case in.Action == "acknowledge":
			c.seen = 1
			_, err = tx.Exec(markSeen, account, c.started, now.UnixMicro())
		}
		return err
	})
	if errors.Is(err, phoneline.ErrNoCall) {
		err = wire.Errorf(wire.CodeNotFound, "no such call")
	}
	return c.describe(now), err
}
