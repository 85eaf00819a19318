package features

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/recording/library"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/auth"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// leaverTransfers implements adminops.Transfers.
type leaverTransfers struct {
	accounts *auth.Accounts
	service  *signaling.Service
	schedule *signaling.Schedule
	library  *library.Library
}

func (t leaverTransfers) CountOwned(ctx context.Context, account string) (out adminops.OwnedCounts, err error) {
	if out.Meetings, out.Rooms, err = t.schedule.CountOwned(ctx, account); err == nil {
		out.Recordings, err = t.library.CountOwned(ctx, account)
	}
	return out, convertTransferError(err)
}

func (t leaverTransfers) TransferMeetings(ctx context.Context, from, to string) (out adminops.TransferredMeetings, err error) {
	if err = t.accounts.CheckLeaverTransfer(ctx, from, to); err == nil {
		out.Transferred, err = t.schedule.TransferAll(ctx, from, to)
	}
	if err == nil {
		out.Rooms, err = t.service.TransferRooms(ctx, from, to)
	}
	return out, convertTransferError(err)
}

func (t leaverTransfers) TransferRecordings(ctx context.Context, from, to string) (out adminops.TransferredRecordings, err error) {
	if err = t.accounts.CheckLeaverTransfer(ctx, from, to); err == nil {
		out, err = t.library.TransferAll(ctx, from, to)
	}
	return out, convertTransferError(err)
}

func convertTransferError(err error) error {
	if refusal, ok := errors.AsType[*wire.Error](err); ok {
		statuses := map[wire.Code]int{
			wire.BadRequest: http.StatusUnprocessableEntity, wire.NotFound: http.StatusNotFound,
			wire.Unavailable: http.StatusServiceUnavailable, wire.Internal: http.StatusInternalServerError,
		}
		return problem.New(cmp.Or(statuses[refusal.Code], http.StatusConflict), refusal.Message, refusal.Hint)
	}
	if errors.Is(err, admin.ErrRefused) {
		return problem.New(http.StatusConflict, err.Error(), "choose another account")
	}
	return err
}
