package gateway

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/relay"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

// errConnected ends a search whose outcome has been used.
var errConnected = errors.New("connected")

// search is the attempt to reach a callee. It does not depend on the caller, because a transfer can
// give it to another. Its owner must cancel it.
type search struct {
	ctx      context.Context
	cancel   context.CancelCauseFunc
	language string

	progress   chan struct{}
	ringingAt  atomic.Pointer[time.Time]
	early      relay.Early
	earlyMedia atomic.Pointer[negotiator] // of the callee, once it has sent SDP
	earlyKeys  atomic.Int32

	calledUser atomic.Pointer[string]
	// hasIdleBranch, if set, reports whether a running branch has no device that could answer.
	hasIdleBranch func() bool

	done    chan struct{}
	found   endpoint // valid after done, as is failure
	failure *dialFailure
}

// branch calls one device, and returns its running leg after the answer.
type branch func(context.Context) (*call, *dialFailure)

func newSearch(ctx context.Context, language string) *search {
	s := &search{language: language, progress: make(chan struct{}, 1), done: make(chan struct{})}
	s.ctx, s.cancel = context.WithCancelCause(ctx)
	return s
}

// start runs find in the background. The call table waits for the legs that it creates.
func (s *search) start(find func() (endpoint, *dialFailure)) {
	go func() { s.finish(find()) }()
}

func (s *search) finish(found endpoint, failure *dialFailure) {
	s.found, s.failure = found, failure
	close(s.done)
	context.AfterFunc(s.ctx, func() {
		if found.leg != nil && !errors.Is(context.Cause(s.ctx), errConnected) {
			found.leg.end(&ending{by: byGateway, reason: reasonPartnerLeft, cause: causeNormal})
		}
	})
}

func (s *search) reportRinging() {
	s.early.StartRingback(s.language)
	s.reportProgress()
}

func (s *search) reportProgress() {
	s.ringingAt.CompareAndSwap(nil, new(time.Now()))
	signal(s.progress)
}

// sendKey serves the menus of toll-free numbers, which may ask for keys before they answer.
func (s *search) sendKey(key byte) {
	if media := s.earlyMedia.Load(); media != nil && s.earlyKeys.Add(1) <= 4*queuedKeys {
		media.SendDigit(key)
	}
}

func noteRinging(s *search, caller *call) {
	caller.updateRecord(func(r *store.CDR) { r.RingingAt, caller.state = *s.ringingAt.Load(), stateRinging })
}

// fork runs branches in parallel (RFC 3261 §16.7). The first answer or 6xx response cancels the others.
func (s *search) fork(timeout time.Duration, branches []branch) (*call, *dialFailure) {
	type outcome struct {
		leg     *call
		failure *dialFailure
	}
	ctx, cancel := context.WithCancelCause(s.ctx)
	defer cancel(errNoAnswer)
	outcomes := make(chan outcome)
	for _, run := range branches {
		go func() {
			leg, failure := run(ctx)
			select {
			case outcomes <- outcome{leg, failure}:
			case <-ctx.Done():
				if failure == nil {
					leg.end(endingOfBranch(ctx))
				}
			}
		}()
	}
	best, expired := failLocally(480, phonelink.NoAnswer, "no device can be reached").setCause(failedUnregistered), time.After(timeout)
	best.cause = causeSubscriberAbsent
	for running := len(branches); running > 0; running-- {
		if running == 1 && best.refusal == phonelink.Busy && s.hasIdleBranch != nil && s.hasIdleBranch() {
			break
		}
		select {
		case <-ctx.Done():
			return nil, failLocally(503, phonelink.Unavailable, "canceled")
		case <-expired:
			if best.refusal == phonelink.Busy {
				return nil, best
			}
			return nil, failUnanswered()
		case o := <-outcomes:
			switch f := o.failure; {
			case f == nil:
				cancel(ua.ErrAnsweredElsewhere)
				return o.leg, nil
			case f.refusal == phonelink.Declined:
				cancel(ua.ErrDeclinedElsewhere)
				return nil, f
			case f.status == 600:
				return nil, f
			case f.refusal == phonelink.Busy, f.refusal == phonelink.LimitReached && best.refusal != phonelink.Busy:
				best = f
			}
		}
	}
	if best.refusal == phonelink.NoAnswer && s.ringingAt.Load() != nil {
		return nil, failUnanswered()
	}
	return nil, best
}

func failUnanswered() *dialFailure {
	return &dialFailure{ending: ending{by: byGateway, reason: errNoAnswer.Error(), cause: causeNoAnswer}, status: 480, refusal: phonelink.NoAnswer}
}

// endingOfBranch keeps the cause of the context, which selects the Reason header of CANCEL.
func endingOfBranch(ctx context.Context) *ending {
	return &ending{by: byGateway, reason: "canceled", cause: causeNormal, err: context.Cause(ctx)}
}

// toRejection returns the response for the caller. A callee's challenge or redirection is not passed on.
func (f *dialFailure) toRejection() ua.Rejection {
	r := ua.Rejection{Status: 503, Cause: f.cause, Text: f.reason}
	switch f.refusal {
	case phonelink.Busy:
		r.Status = 486
	case phonelink.Declined:
		r.Status = 603
	case phonelink.NoAnswer:
		r.Status = 480
	case phonelink.InvalidNumber, phonelink.NoRoute:
		r.Status = 404
	case phonelink.NotAllowed:
		r.Status = 403
	default:
		if f.status == 487 && f.cause == causeNormal {
			r.Status = 487
		} else if f.by == byPhone && f.hostCause != failedEmergency {
			r.Status = 500 // 503 would make the caller try again at another address (RFC 3261 §16.7)
		}
	}
	return r
}
